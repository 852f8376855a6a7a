import { hasTrait } from "../contracts/traits";
import { holdsSecret, isRecord, plain } from "../util/values";
import { CosiError } from "../util/errors";

/** The `schemaVersion` that a create or an update stores. */
export const stateFormat = 2;

/** The `schemaVersion` of an entry that uses COSI v1alpha2, which 0.12.0 must reject. The highest that this release reads. */
export const v1alpha2StateFormat = 3;

/** The `schemaVersion` of a Driver, and of the buckets and accesses that store its settings. */
export function stateFormatOf(driver: { readonly contract?: unknown }): number {
  return hasTrait(driver, "generatesIds") ? v1alpha2StateFormat : stateFormat;
}

/** A refresh keeps the stored `schemaVersion`, unless it has moved the entry to v1alpha2. */
export function withStoredFormat<Outputs extends object>(outputs: Outputs, stored: object = {}): Outputs {
  if ("schemaVersion" in outputs && outputs.schemaVersion === v1alpha2StateFormat) return outputs;
  return "schemaVersion" in stored ? { ...outputs, schemaVersion: stored.schemaVersion } : outputs;
}

/** Returns the state unchanged, or rejects it if a newer release wrote it. */
export function requireKnownFormat<Properties extends object>(properties: Properties): Properties {
  const format: unknown = "schemaVersion" in properties ? properties.schemaVersion : undefined;
  if (typeof format !== "number" || format <= v1alpha2StateFormat) return properties;
  throw new CosiError(
    "UnsupportedState",
    `The state was written by a newer version of pulumi-cosi (schemaVersion ${format}; this version supports ` +
      `${v1alpha2StateFormat}). Install the version that last updated the stack.`,
  );
}

/**
 * Packs properties into one string, because the cost of a checkpoint grows with the number of properties. The
 * format is JSON with sorted keys and with quotes and apostrophes swapped, which avoids escaping in the state
 * file. It is released and must not change.
 */
export function encodeInternal(properties: object): string {
  return swapQuotes(JSON.stringify(properties, inOrder));
}

/** True for a value that looks like the result of {@link encodeInternal}. */
export function isEncodedInternal(value: unknown): value is string {
  return typeof value === "string" && value.startsWith("{");
}

/**
 * The inverse of {@link encodeInternal}. Also removes secret wrappers, which Pulumi does not do inside a
 * string.
 */
export function decodeInternal(text: string): Record<string, unknown> {
  const parsed: unknown = JSON.parse(swapQuotes(text));
  const properties = holdsSecret(parsed) ? plain(parsed) : parsed;
  if (isRecord(properties)) return properties;
  throw new TypeError("The internal properties in the state are not an object");
}

function swapQuotes(text: string): string {
  return text.replace(/["']/g, (quote) => (quote === '"' ? "'" : '"'));
}

/** Sorts keys, because Pulumi compares the resulting strings. */
function inOrder(_key: string, value: unknown): unknown {
  if (!isRecord(value)) return value;
  return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)));
}
