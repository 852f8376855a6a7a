import { holdsSecret, isRecord, plain } from "../util/values";

/**
 * Number of the form in which resources stand in the state, their `schemaVersion`. It is raised with each change that an
 * earlier version of the package would misread.
 */
export const stateFormat = 1;

/**
 * Refuses what a newer version of the package wrote: read as if it were of this one, it might be taken for something else.
 *
 * @param properties Of a resource as it is in the state.
 * @returns The same.
 */
export function requireKnownFormat<Properties extends object>(properties: Properties): Properties {
  const format: unknown = "schemaVersion" in properties ? properties.schemaVersion : undefined;
  if (typeof format !== "number" || format <= stateFormat) return properties;
  throw new Error(
    `the state was written by a newer version of pulumi-cosi (form ${format}; this version knows ${stateFormat}). ` +
      "Next: install the version that the stack was last run with, then run the command again",
  );
}

/**
 * Internal properties as one text. Whenever the engine writes the state it makes an object of each property, at any depth,
 * which is most of what a checkpoint costs; a text is one property to it. The quotes of the JSON are swapped for apostrophes,
 * and these for quotes, since the state is JSON itself and would escape each quote.
 */
export function encodeInternal(properties: object): string {
  return swapQuotes(JSON.stringify(properties, inOrder));
}

/** True for a value that {@link encodeInternal} may have made. */
export function isEncodedInternal(value: unknown): value is string {
  return typeof value === "string" && value.startsWith("{");
}

/** What a text of {@link encodeInternal} holds. In those of early versions are marks, which Pulumi takes out of no text. */
export function decodeInternal(text: string): Record<string, unknown> {
  const held: unknown = JSON.parse(swapQuotes(text));
  const properties = holdsSecret(held) ? plain(held) : held;
  if (isRecord(properties)) return properties;
  throw new TypeError(`${JSON.stringify(text)} in the state is no text of internal properties`);
}

function swapQuotes(text: string): string {
  return text.replace(/["']/g, (quote) => (quote === '"' ? "'" : '"'));
}

/** Makes one text of equal properties: Pulumi compares it as it is. */
function inOrder(_key: string, value: unknown): unknown {
  if (!isRecord(value)) return value;
  return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)));
}
