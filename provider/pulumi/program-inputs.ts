import * as pulumi from "@pulumi/pulumi";
import {
  hiddenName,
  ignoredNames,
  isStoredSeparately,
  isInternal,
  staticInputsKey,
  secretNames,
  target,
} from "./internal-properties";
import { encodeInternal } from "./state-format";
import { split } from "../util/select";
import { isRecord } from "../util/values";

/**
 * Encodes a resource's inputs for registration. Static internal inputs are packed together. Those that depend on
 * outputs stay separate, because they may be unknown in a preview.
 *
 * @param ignored Internal properties covered by `ignoreChanges`.
 */
export function programInputs(properties: pulumi.Inputs, ignored: readonly string[] = []): pulumi.Inputs {
  const inputs: pulumi.Inputs = {};
  const staticInputs: Record<string, unknown> = {
    [secretNames]: namesOfSecrets(properties),
    ...(ignored.length === 0 ? {} : { [ignoredNames]: ignored }),
  };
  for (const [name, value] of Object.entries<unknown>(properties)) {
    if (!isInternal(name)) inputs[name] = value;
    else if (isStoredSeparately(name) || name === target) inputs[hiddenName(name)] = value;
    else if (isStatic(value)) staticInputs[name] = value;
    else if (isRecord(value) && !pulumi.Output.isInstance(value)) {
      const [own, rest] = split(value, (_key, part) => isStatic(part));
      if (Object.keys(own).length > 0) staticInputs[name] = own;
      inputs[hiddenName(name)] = rest;
    } else inputs[hiddenName(name)] = value;
  }
  const text = resolveDeep(staticInputs).then((values) => encodeInternal(isRecord(values) ? values : {}));
  return { ...inputs, [staticInputsKey]: text };
}

/** True if the value contains no output, so that it is the same in preview and update. */
function isStatic(value: unknown): boolean {
  if (value instanceof Promise) return true;
  if (pulumi.Output.isInstance(value)) return false;
  if (Array.isArray(value)) return value.every(isStatic);
  return !isRecord(value) || Object.values(value).every(isStatic);
}

async function resolveDeep(value: unknown): Promise<unknown> {
  const known = await value;
  if (Array.isArray(known)) return Promise.all(known.map(resolveDeep));
  if (!isRecord(known)) return known;
  const entries = Object.entries(known).map(async ([key, part]) => [key, await resolveDeep(part)] as const);
  return Object.fromEntries(await Promise.all(entries));
}

/** Lists the internal properties that contain a secret, or `undefined` if there are none. */
function namesOfSecrets(properties: pulumi.Inputs): Promise<string[] | undefined> | undefined {
  const outputs = Object.keys(properties)
    .filter(isInternal)
    .flatMap((name) => outputsIn(properties[name]).map((output) => ({ name, output })));
  if (outputs.length === 0) return undefined;
  const marked = outputs.map(async ({ name, output }) => ((await isSecret(output)) ? [name] : []));
  return Promise.all(marked).then((names) => {
    const found = [...new Set(names.flat())].sort();
    return found.length === 0 ? undefined : found;
  });
}

/** A failed output reports its error where it is consumed. */
async function isSecret(output: pulumi.Output<unknown>): Promise<boolean> {
  try {
    return await pulumi.isSecret(output);
  } catch {
    return false;
  }
}

function outputsIn(value: unknown): pulumi.Output<unknown>[] {
  if (pulumi.Output.isInstance(value)) return [value];
  if (Array.isArray(value)) return value.flatMap(outputsIn);
  return isRecord(value) && !(value instanceof Promise) ? Object.values(value).flatMap(outputsIn) : [];
}
