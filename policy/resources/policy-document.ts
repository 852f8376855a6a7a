import { isRecord, tryParseJson } from "../../provider/util/values";

/** A policy statement with lower-case keys. */
export type Statement = ReadonlyMap<string, unknown>;

/** Source: IAM, JSON policy elements. */
const documentNames = ["version", "id", "statement"];
const statementNames = [
  "sid",
  "effect",
  "principal",
  "notprincipal",
  "action",
  "notaction",
  "resource",
  "notresource",
  "condition",
];

/** Returns `undefined` for invalid JSON and for duplicate or unknown keys. */
export function parseStatements(text: string): readonly Statement[] | undefined {
  const members = membersOf(parseStrictJson(text), documentNames);
  if (members === undefined) return undefined;
  const statements = toList(members.get("statement")).map((value) => membersOf(value, statementNames));
  return statements.every((statement) => statement !== undefined) ? statements : undefined;
}

/** Normalizes a value that may be a single item or a list. */
export function toList(value: unknown): readonly unknown[] {
  if (value === undefined) return [];
  return Array.isArray(value) ? value : [value];
}

function membersOf(value: unknown, known: readonly string[]): Statement | undefined {
  if (!isRecord(value)) return undefined;
  const members = new Map(Object.entries(value).map(([name, member]) => [name.toLowerCase(), member]));
  return [...members.keys()].every((name) => known.includes(name)) ? members : undefined;
}

/**
 * Returns `undefined` for invalid JSON and for duplicate keys, ignoring case. Stores disagree on which duplicate wins.
 */
export function parseStrictJson(text: string): unknown {
  const document = tryParseJson(text);
  return hasDuplicateKeys(text, document) ? undefined : document;
}

/** A JSON string, followed by a colon if it is a key. */
const jsonText = /"(?:[^"\\]|\\.)*"(\s*:)?/g;

function hasDuplicateKeys(text: string, document: unknown): boolean {
  const written = [...text.matchAll(jsonText)].filter(([, colon]) => colon !== undefined);
  return written.length !== countKeys(document);
}

/** Counts the case-insensitively distinct keys at every depth. */
function countKeys(value: unknown): number {
  if (Array.isArray(value)) return sum(value.map(countKeys));
  if (!isRecord(value)) return 0;
  const own = new Set(Object.keys(value).map((name) => name.toLowerCase()));
  return own.size + sum(Object.values(value).map(countKeys));
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, number) => total + number, 0);
}
