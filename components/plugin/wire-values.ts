import * as pulumi from "@pulumi/pulumi";
import { outputWith } from "../../provider/pulumi/sdk-workarounds";
import { isRecord, isSecretOutput, isUnknown, mapValues, secretOutput } from "../../provider/util/values";

/** A value from the engine, and what its wrappers say about it. Its members can have wrappers of their own. */
export interface Marked {
  readonly value: unknown;
  readonly isSecret: boolean;
  /** URNs. */
  readonly dependencies: readonly string[];
}

export const unmarked = { isSecret: false, dependencies: [] };

function isOutputValue(
  value: unknown,
): value is { readonly value?: unknown; readonly secret?: boolean; readonly dependencies?: string[] } {
  return isRecord(value) && value[pulumi.runtime.specialSigKey] === pulumi.runtime.specialOutputValueSig;
}

/** Removes the outer wrappers of a secret or an output. */
export function unwrap(marked: Marked): Marked {
  const { value, isSecret, dependencies } = marked;
  if (isSecretOutput(value)) return unwrap({ value: value.value, isSecret: true, dependencies });
  if (!isOutputValue(value)) return marked;
  return unwrap({
    value: "value" in value ? value.value : pulumi.runtime.unknownValue,
    isSecret: isSecret || value.secret === true,
    dependencies: [...dependencies, ...(value.dependencies ?? [])],
  });
}

/** False if the language sent the dependencies only for the input as a whole. */
export function holdsOutput(value: unknown): boolean {
  return isOutputValue(value) || (typeof value === "object" && Object.values(value ?? {}).some(holdsOutput));
}

/** Converts a value to the form that the core resources receive, and collects its dependencies. */
export function withoutOutputs(wire: unknown, found: Set<string>): unknown {
  const { value, isSecret, dependencies } = unwrap({ ...unmarked, value: wire });
  for (const urn of dependencies) found.add(urn);
  const inner = mapMembers(value, (member) => withoutOutputs(member, found));
  return isSecret ? secretOutput(inner) : inner;
}

/** Converts a value to an input. Only the parts that are secret, unknown or have dependencies become outputs. */
export function toInput(marked: Marked): unknown {
  const { value, isSecret, dependencies } = unwrap(marked);
  const inner = mapMembers(value, (member) => toInput({ ...unmarked, value: member }));
  const isPlain = !isSecret && !isUnknown(value) && dependencies.length === 0;
  return isPlain ? inner : outputWith(inner, isSecret, dependencies);
}

function mapMembers(value: unknown, map: (member: unknown) => unknown): unknown {
  if (Array.isArray(value)) return value.map(map);
  if (!isRecord(value)) return value;
  return mapValues(value, map);
}
