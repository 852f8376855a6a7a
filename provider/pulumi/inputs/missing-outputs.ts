// A misspelt or undeployed output of a StackReference resolves to nothing, and a provider cannot tell that from an omitted
// input. So the program finds such outputs, and a provider raises the error.
import * as pulumi from "@pulumi/pulumi";
import { isSecretOutput, plain, sameValue, secretOutput } from "../../util/values";
import { unknownOutput } from "../derive";
import { isDeclaredByComponent, stopInput, type ProgramStop } from "../program-stop";
import { partsOf, searchLimits, type Place } from "./limit-search";
import { limits, notesFor, type Limit, type Limits } from "./limits";
import { isMap, isUnresolved } from "./value-kinds";

/** Applies `convert` to the value of an output. */
export type MapOutput = (
  output: pulumi.Output<unknown>,
  convert: (value: unknown) => unknown,
) => pulumi.Output<unknown>;

const applying: MapOutput = (output, convert) => output.apply(convert);

/**
 * Returns the arguments to work with, and the stop for their missing outputs.
 *
 * @param subject The class and the name of the resource.
 * @param exceptions Replace the entries of the common table.
 */
export function guardLimits<Args>(
  subject: string,
  given: Args,
  exceptions: Limits = {},
  mapOutput = applying,
): { args: Args; stop?: Promise<ProgramStop | undefined> } {
  const root: Limit = { members: { ...limits, ...exceptions } };
  if (!isMap(given)) return { args: given };
  const args = withoutNones(given, root, mapOutput) as Args;
  const searches = searchLimits(
    given,
    root,
    (value, limit, isResolved) => isResolved && isMissing(value, limit),
  );
  if (searches.length === 0) return { args };
  return { args, stop: Promise.all(searches).then((found) => stopFor(subject, found.flat())) };
}

/**
 * {@link guardLimits} for a core resource, which passes the result on as its inputs. A component has already guarded the
 * arguments of its children, and an output that it has made `undefined` is not missing.
 */
export function withGuardedLimits<Args>(
  subject: string,
  given: Args,
  opts: pulumi.ResourceOptions | undefined,
  exceptions?: Limits,
): Args {
  if (isDeclaredByComponent(opts)) return given;
  const { args, stop } = guardLimits(subject, given, exceptions);
  return stop === undefined ? args : { ...args, ...stopInput(stop) };
}

/** Omits the values for "none" from inputs that have no outputs, such as those of the plugin's core resources. */
export function omitNones<Inputs extends object>(inputs: Inputs, exceptions: Limits = {}): Inputs {
  return withoutNones(inputs, { members: { ...limits, ...exceptions } }, applying) as Inputs;
}

/**
 * Omits the values for "none" that no provider knows, and byte order marks. It also makes a missing output unknown, so
 * that the program's own validation skips it, and the error comes from a provider.
 */
function withoutNones(value: unknown, limit: Limit, mapOutput: MapOutput): unknown {
  const ofResolved = (known: unknown) =>
    isMissing(known, limit) ? unknownOutput() : withoutNones(known, limit, mapOutput);
  if (pulumi.Output.isInstance(value)) return mapOutput(value, ofResolved);
  if (value instanceof Promise) return value.then(ofResolved);
  if (isSecretOutput(value)) {
    const inner = withoutNones(value.value, limit, mapOutput);
    return inner === undefined ? undefined : secretOutput(inner);
  }
  if (limit.isFileText && typeof value === "string") return withoutByteOrderMark(value);
  if (limit.omitsNone && isNone(value, limit.none)) return undefined;
  const changed = partsOf(value, limit)
    .map((part) => ({ ...part, result: withoutNones(part.value, part.limit, mapOutput) }))
    .filter((part) => part.result !== part.value);
  if (changed.length === 0) return value;
  const copy: object = Array.isArray(value) ? [...(value as unknown[])] : { ...(value as object) };
  for (const { key, result } of changed) {
    if (result === undefined) Reflect.deleteProperty(copy, key);
    else Reflect.set(copy, key, result);
  }
  return copy;
}

/** PEM text with a block on a later line is valid as it is. A Secret may have it, and a change would restart its Pods. */
function withoutByteOrderMark(text: string): string {
  return text.includes("\n-----BEGIN ") ? text : text.replace(/^\uFEFF/, "");
}

function isNone(value: unknown, none: unknown): boolean {
  if (!isMap(none)) return value === none;
  return isMap(value) && !Object.values(value).some(isUnresolved) && sameValue(plain(value), none);
}

function isMissing(resolved: unknown, { isContainer }: Limit): boolean {
  return !isContainer && (resolved ?? null) === null;
}

function stopFor(subject: string, found: readonly Place[]): ProgramStop | undefined {
  if (found.length === 0) return undefined;
  const paths = found.map(({ path }) => path).join(", ");
  const text =
    `${subject}: ${paths} ${found.length === 1 ? "is an output that resolves" : "are outputs that resolve"} to nothing, ` +
    "as a misspelt or undeployed output of a StackReference does. The default could widen a key or an expiry, leave data " +
    `unprotected, or select other data. Correct the output. If you mean none, ${found.map(adviceFor).join(", and ")}.`;
  return { code: "MissingOutput", text: [text, ...notesFor(found.map(({ path }) => path))].join(" ") };
}

function adviceFor({ path, limit: { none, isNonePlain, resets } }: Place): string {
  if (none === undefined) return `omit ${path}`;
  const literal = JSON.stringify(none).replace(/\{"(\w+)":(.*)\}/, "{ $1: $2 }");
  const written = `write ${path}: ${literal}`;
  if (resets) return `${written} (or omit it to keep a value that was set outside Pulumi)`;
  return isNonePlain ? written : `${written} (or end its output with .apply((value) => value ?? ${literal}))`;
}
