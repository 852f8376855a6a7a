import { isRecord } from "../../provider/util/values";
import { parseStatements, toList, type Statement } from "./policy-document";

export type AnonymousRight = "read" | "write";

export interface PublicAccess {
  readonly rights: readonly AnonymousRight[];
  /** The policy is invalid or ambiguous, so `rights` is the worst case. */
  readonly isAmbiguous: boolean;
}

const all: readonly AnonymousRight[] = ["read", "write"];

/** Returns the rights that an S3 bucket policy gives to anonymous callers. */
export function readBucketPolicy(text: string): PublicAccess {
  const statements = parseStatements(text);
  if (statements === undefined) return { rights: all, isAmbiguous: true };
  const rights = statements.filter(isPublic).flatMap(rightsOfStatement);
  return { rights: [...new Set(rights)].sort(), isAmbiguous: false };
}

/** Source: Amazon S3, bucket policies, anonymous principal. NotPrincipal includes anonymous callers. */
function isPublic(statement: Statement): boolean {
  if (statement.get("effect") === "Deny" || needsCredentials(statement.get("condition"))) return false;
  return statement.has("notprincipal") || !namesPrincipals(statement.get("principal"));
}

function rightsOfStatement(statement: Statement): readonly AnonymousRight[] {
  const actions = toList(statement.get("action"));
  if (statement.has("notaction") || actions.length === 0) return all;
  return actions.flatMap(rightsOfAction);
}

const readingActions = ["s3:get", "s3:list", "s3:head"];

function rightsOfAction(action: unknown): readonly AnonymousRight[] {
  if (typeof action !== "string") return all;
  const [fixed = "", ...wild] = action.toLowerCase().split(/[*?]/);
  if (readingActions.some((reading) => fixed.startsWith(reading))) return ["read"];
  // A wildcard after such a prefix matches read and write actions.
  const mayRead = wild.length > 0 && readingActions.some((reading) => reading.startsWith(fixed));
  return mayRead ? all : ["write"];
}

/** Source: IAM, JSON policy elements, Principal. */
const kinds: readonly string[] = ["aws", "canonicaluser", "federated", "service"];

/** True if all principals are explicit. Some stores treat any other form as public. */
function namesPrincipals(principal: unknown): boolean {
  if (!isRecord(principal)) return namesCallers(principal);
  const entries = Object.entries(principal);
  return (
    entries.length > 0 &&
    entries.every(([kind, names]) => kinds.includes(kind.toLowerCase()) && namesCallers(names))
  );
}

/** True for a non-empty list of names without wildcards or policy variables. */
function namesCallers(value: unknown): boolean {
  const values = toList(value);
  return values.length > 0 && values.every((name) => typeof name === "string" && namesCaller.test(name));
}

/** S3 gives callers without credentials the user id and the account `anonymous`. Source: IAM, condition keys, aws:PrincipalAccount. */
const namesCaller = /^(?!(?:.*[:/])?anonymous$)[^*?$]+$/is;

/**
 * Case-insensitive condition keys that identify the caller. Source: Amazon S3, the meaning of "public". Principal tags
 * do not count, because callers set their own.
 */
const callerKeys: readonly string[] = [
  "aws:principalaccount",
  "aws:principalarn",
  "aws:principalorgid",
  "aws:principalorgpaths",
  "aws:principalservicename",
  "aws:userid",
];

/** Operators that fail if the key is absent, unlike `…IfExists`, `ForAllValues:…` and the negated ones. */
const requiringOperator =
  /^(ForAnyValue:)?(StringEquals|StringEqualsIgnoreCase|StringLike|ArnEquals|ArnLike)$/;

/** True if only authenticated callers can satisfy the condition. */
function needsCredentials(condition: unknown): boolean {
  if (!isRecord(condition)) return false;
  // All parts of a condition must hold, so one is enough.
  return Object.entries(condition).some(
    ([operator, operands]) =>
      requiringOperator.test(operator) &&
      isRecord(operands) &&
      Object.entries(operands).some(
        ([key, value]) => callerKeys.includes(key.toLowerCase()) && namesCallers(value),
      ),
  );
}
