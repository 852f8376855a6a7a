// Checks of JSON text for the properties that `JSON.parse` hides or does not limit.
import { sizeLimits, sizeProblem } from "./size-limits";
import { isRecord, tryParseJson } from "./values";

/** The nesting limit of objects and arrays. Recursive code can overflow the stack on deeper input. */
export const maxDepth = 200;

export function isTooDeep(json: string): boolean {
  return measure(json).depth > maxDepth;
}

/** Completes a sentence about a policy or lifecycle document that is too large or too deep to parse. */
export function documentLimitProblem(json: string): string | undefined {
  return (
    sizeProblem(json, sizeLimits.document) ??
    (isTooDeep(json) ? `exceeds the nesting limit of ${maxDepth} levels` : undefined)
  );
}

export function isWithinDocumentLimits(json: string): boolean {
  return documentLimitProblem(json) === undefined;
}

/**
 * Returns `undefined` for invalid JSON, for JSON that is nested too deeply, and for an object that has the same key
 * twice, ignoring case. Stores disagree on which duplicate wins.
 */
export function parseStrictJson(json: string): unknown {
  const { depth, keys } = measure(json);
  if (depth > maxDepth) return undefined;
  const value = tryParseJson(json);
  return countDistinctKeys(value) === keys ? value : undefined;
}

/** True if an object of a valid text has the same key twice, in the same case. `JSON.parse` keeps only the last. */
export function hasRepeatedKey(json: string): boolean {
  return measure(json).keys !== measure(JSON.stringify(JSON.parse(json))).keys;
}

/** Finds the deepest nesting of a text, and the number of keys that are written in it. */
function measure(json: string): { depth: number; keys: number } {
  let [level, depth, keys] = [0, 0, 0];
  let inString = false;
  for (let index = 0; index < json.length; index++) {
    const character = json[index];
    if (character === '"') inString = !inString;
    else if (inString) index += character === "\\" ? 1 : 0;
    else if (character === ":") keys++;
    else if (character === "}" || character === "]") level--;
    else if (character === "{" || character === "[") depth = Math.max(depth, ++level);
  }
  return { depth, keys };
}

/** Counts the keys at every depth. Keys of one object that differ only in case count once. */
function countDistinctKeys(value: unknown): number {
  if (typeof value !== "object" || value === null) return 0;
  const own = isRecord(value) ? new Set(Object.keys(value).map((key) => key.toLowerCase())).size : 0;
  return Object.values(value).reduce((total: number, member) => total + countDistinctKeys(member), own);
}
