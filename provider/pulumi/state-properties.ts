import {
  hiddenName,
  ignoredNames,
  isStoredSeparately,
  isInternal,
  nameOfHidden,
  recordedKey,
  staticInputsKey,
  secretNames,
  target,
} from "./internal-properties";
import { decodeInternal, encodeInternal, isEncodedInternal } from "./state-format";
import { split } from "../util/select";
import {
  containsUnknown,
  holdsSecret,
  isRecord,
  isSecretOutput,
  secretOutput,
  unknownValue,
} from "../util/values";

type Properties = Record<string, unknown>;

/** Outputs that are not stored when empty. */
const omittedWhenEmpty: ReadonlySet<string> = new Set([
  "annotations",
  "copied",
  "currentUid",
  "drift",
  "existingBucketName",
  "labels",
  "lostClaim",
  "warnings",
]);

/** A secret output that programs never read, so it can be packed. */
const packedSecret = "granted";

/**
 * Encodes inputs for the state.
 *
 * @param given The encoded properties of the call, which show which inputs are static.
 */
export function encodeInputs<Inputs extends object>(inputs: Inputs, given: object): Inputs {
  const { stored, staticInputs, rest } = partition(inputs, given);
  const secrets = secretsOf(given);
  for (const [name, value] of Object.entries(rest)) {
    // On refresh, the inputs come from outputs and may have secret wrappers.
    const isSecret = secrets.has(name) || holdsSecret(value);
    stored[hiddenName(name)] = isSecret ? value : packTarget(name, value);
  }
  // Keep the key even if it is empty: its absence identifies unpacked state.
  const all: object = {
    ...stored,
    ...(staticInputsKey in given ? { [staticInputsKey]: encodeInternal(staticInputs) } : {}),
  };
  return all as Inputs;
}

/** Encodes outputs, which may contain secret wrappers. See {@link encodeInputs}. */
export function encodeOutputs<Outputs extends object>(outputs: Outputs, given: object): Outputs {
  const [, present] = split(outputs, (name, value) => omittedWhenEmpty.has(name) && isEmpty(value));
  const { stored, staticInputs, rest } = partition(present, given);
  const secrets = secretsOf(given);
  const [separate, recorded] = split(
    rest,
    (name, value) => secrets.has(name) || holdsSecret(value) || isUnpackedState(name, given),
  );
  for (const [name, value] of Object.entries(separate)) stored[hiddenName(name)] = value;
  if (isSecretRecord(stored[packedSecret]))
    stored[packedSecret] = secretOutput(encodeInternal(stored[packedSecret].value));
  const all: object = {
    ...stored,
    ...packAs(staticInputsKey, staticInputs),
    ...packAs(recordedKey, recorded),
  };
  return all as Outputs;
}

export function decodeState<Stored extends object>(stored: Stored): Stored {
  const properties: Properties = { ...unpackKey(stored, recordedKey) };
  for (const [key, value] of Object.entries(stored)) {
    if (key === staticInputsKey || key === recordedKey) continue;
    const name = nameOfHidden(key);
    if (name !== undefined) properties[name] = unpackTarget(name, value);
    else properties[key] = key === packedSecret ? unpack(value) : value;
  }
  for (const [name, own] of Object.entries(unpackKey(stored, staticInputsKey))) {
    if (name === secretNames || name === ignoredNames) continue;
    const rest = properties[name];
    // If the dynamic part is unknown, the whole property is unknown.
    if (isRecord(own) && isRecord(rest)) properties[name] = { ...own, ...rest };
    else if (rest === undefined) properties[name] = own;
  }
  // The types do not distinguish encoded from decoded properties.
  const all: object = properties;
  return all as Stored;
}

/**
 * Decodes the new inputs of `check` and applies `ignoreChanges` to packed properties.
 *
 * @param olds Decoded old inputs. Empty on create and during a replacement.
 */
export function checkedInputs<Inputs extends object>(news: Inputs, olds: object): Inputs {
  const properties: object = decodeState(news);
  const ignored = Object.keys(olds).length === 0 ? [] : namesIn(news, ignoredNames);
  for (const name of ignored) {
    const value: unknown = Reflect.get(olds, name);
    if (value === undefined) Reflect.deleteProperty(properties, name);
    else Reflect.set(properties, name, value);
  }
  return properties as Inputs;
}

/** Partitions properties into separately stored ones, static inputs and the rest. */
function partition(
  properties: object,
  given: object,
): { stored: Properties; staticInputs: Properties; rest: Properties } {
  const program = unpackKey(given, staticInputsKey);
  const [stored, rest]: [Properties, Properties] = [{}, {}];
  const staticInputs: Properties = secretNames in program ? { [secretNames]: program[secretNames] } : {};
  for (const [name, value] of Object.entries(properties)) {
    const own = program[name];
    if (!isInternal(name)) stored[name] = value;
    else if (isStoredSeparately(name)) stored[hiddenName(name)] = value;
    else if (isRecord(own) && isRecord(value) && !isSecretOutput(value)) {
      const [packed, others] = split(value, (key, part) => key in own && !holdsSecret(part));
      staticInputs[name] = packed;
      if (Object.keys(others).length > 0) rest[name] = others;
    } else if (name in program && !isRecord(own) && !holdsSecret(value)) staticInputs[name] = value;
    else rest[name] = value;
  }
  return { stored, staticInputs, rest };
}

/** Properties with secret parts. Pulumi keeps them secret only while they are stored separately. */
function secretsOf(given: object): ReadonlySet<string> {
  return new Set(namesIn(given, secretNames));
}

/** Reads a list of names from `__internal`. */
function namesIn(given: object, key: string): string[] {
  const names = unpackKey(given, staticInputsKey)[key];
  return Array.isArray(names) ? names.map(String) : [];
}

/** Unpacked state does not list its secrets, so its properties must stay where Pulumi tracks them. */
function isUnpackedState(name: string, given: object): boolean {
  return !(staticInputsKey in given) && hiddenName(name) in given;
}

/**
 * Packs the cluster target. A partly unknown target becomes fully unknown, so that the update matches a saved
 * plan.
 */
function packTarget(name: string, value: unknown): unknown {
  if (!isRecord(value)) return value;
  if (name !== target)
    return target in value ? { ...value, [target]: packTarget(target, value[target]) } : value;
  return containsUnknown(value) ? unknownValue : encodeInternal(value);
}

function unpackTarget(name: string, value: unknown): unknown {
  if (name === target) return unpack(value);
  return isRecord(value) && target in value ? { ...value, [target]: unpack(value[target]) } : value;
}

function unpack(value: unknown): unknown {
  return isEncodedInternal(value) ? decodeInternal(value) : value;
}

function isSecretRecord(value: unknown): value is { readonly value: Properties } {
  return isSecretOutput(value) && isRecord(value.value);
}

function packAs(key: string, properties: Properties): Properties {
  return Object.keys(properties).length === 0 ? {} : { [key]: encodeInternal(properties) };
}

function unpackKey(properties: object, key: string): Properties {
  const text: unknown = Reflect.get(properties, key);
  return isEncodedInternal(text) ? decodeInternal(text) : {};
}

function isEmpty(value: unknown): boolean {
  return value === null || value === undefined || (Array.isArray(value) && value.length === 0);
}
