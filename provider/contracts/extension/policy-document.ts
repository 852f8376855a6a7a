// The only reader of S3 policies, for buckets and for accounts. Some stores ignore the case of a policy's keys, so
// code that reads the JSON itself can overlook a statement that the store enforces.
import { isWithinDocumentLimits, parseStrictJson } from "../../util/json-text";
import { isRecord, toList, tryParseRecord } from "../../util/values";

/** Source: IAM, JSON policy elements. */
const documentKeys = ["Version", "Id", "Statement"];
const statementKeys = [
  "Sid",
  "Effect",
  "Principal",
  "NotPrincipal",
  "Action",
  "NotAction",
  "Resource",
  "NotResource",
  "Condition",
] as const;
export const principalKinds: readonly string[] = ["AWS", "CanonicalUser", "Federated", "Service"];

/** A statement whose keys have their standard spelling. Its values are not validated. */
export type PolicyStatement = Readonly<Partial<Record<(typeof statementKeys)[number], unknown>>>;

/**
 * Why a store may read a policy differently than this reader does.
 *
 * - `malformed`: it is not a JSON object of statements, or is too large or too deep. Statements may be missing.
 * - `ambiguous`: it has a duplicate or unknown key, or `null` for its statements.
 * - `unknown-effect`: the effect of a statement is neither `Allow` nor `Deny`.
 */
export type PolicyProblem = "malformed" | "ambiguous" | "unknown-effect";

export interface Policy {
  /** The whole document with the standard spelling of its keys. Absent if the text is not a JSON object. */
  readonly document?: Readonly<Record<string, unknown>>;
  /** If the policy has a problem, these are only the likeliest reading, and must not decide that a change is safe. */
  readonly statements: readonly PolicyStatement[];
  readonly problem?: PolicyProblem;
}

/** Reads a policy from its text, or from the JSON value that a store has returned. An empty text is no policy. */
export function readPolicy(policy: unknown): Policy {
  if (policy === undefined || policy === "") return { statements: [] };
  const text = typeof policy === "string" ? policy : JSON.stringify(policy);
  const parsed = isWithinDocumentLimits(text) ? tryParseRecord(text) : undefined;
  if (parsed === undefined) return { statements: [], problem: "malformed" };

  const document = respelled(parsed, documentKeys);
  const given = document["Statement"] ?? undefined;
  if (given !== undefined)
    document["Statement"] = Array.isArray(given) ? given.map(readStatement) : readStatement(given);
  const entries = given === undefined ? [] : toList(document["Statement"]);
  const statements = entries.filter(isRecord);
  const read = { document, statements };

  if (statements.length < entries.length) return { ...read, problem: "malformed" };
  const isAmbiguous =
    parseStrictJson(text) === undefined ||
    document["Statement"] === null ||
    hasUnknownKey(document, documentKeys) ||
    statements.some((statement) => hasUnknownKey(statement, statementKeys));
  if (isAmbiguous) return { ...read, problem: "ambiguous" };
  const hasKnownEffects = statements.every(({ Effect }) => Effect === "Allow" || Effect === "Deny");
  return hasKnownEffects ? read : { ...read, problem: "unknown-effect" };
}

/** The strings of an element, which may be a single value or a list. */
export function textsIn(element: unknown): string[] {
  return toList(element).filter((item) => typeof item === "string");
}

/** The names in a statement's `Principal`, of every kind. */
export function principalsOf({ Principal }: PolicyStatement): string[] {
  return isRecord(Principal) ? Object.values(Principal).flatMap(textsIn) : textsIn(Principal);
}

function readStatement(entry: unknown): unknown {
  if (!isRecord(entry)) return entry;
  const statement = respelled(entry, statementKeys);
  for (const key of ["Principal", "NotPrincipal"]) {
    const principal = statement[key];
    if (isRecord(principal)) statement[key] = respelled(principal, principalKinds);
  }
  return statement;
}

/** Gives each known key its standard spelling. A key that occurs in several spellings keeps them, so no value is lost. */
function respelled(
  record: Readonly<Record<string, unknown>>,
  known: readonly string[],
): Record<string, unknown> {
  const standard = new Map<string, string>();
  for (const name of known) {
    const [only, another] = Object.keys(record).filter((key) => key.toLowerCase() === name.toLowerCase());
    if (only !== undefined && another === undefined) standard.set(only, name);
  }
  return Object.fromEntries(Object.entries(record).map(([key, value]) => [standard.get(key) ?? key, value]));
}

function hasUnknownKey(record: object, known: readonly string[]): boolean {
  return Object.keys(record).some((key) => !known.includes(key));
}
