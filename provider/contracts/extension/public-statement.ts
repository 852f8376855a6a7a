import { isRecord, toList } from "../../util/values";
import { type PolicyStatement, principalKinds } from "./policy-document";

/**
 * True if a statement may allow something to anonymous callers. `NotPrincipal` includes them. Source: Amazon S3, bucket
 * policies, anonymous principal.
 */
export function isPublic({ Effect, Principal, NotPrincipal, Condition }: PolicyStatement): boolean {
  if (Effect === "Deny" || needsCredentials(Condition)) return false;
  return NotPrincipal !== undefined || !namesPrincipals(Principal);
}

/** True if all principals are explicit. Some stores treat any other form as public. */
function namesPrincipals(principal: unknown): boolean {
  if (!isRecord(principal)) return namesCallers(principal);
  const entries = Object.entries(principal);
  return (
    entries.length > 0 &&
    entries.every(([kind, names]) => principalKinds.includes(kind) && namesCallers(names))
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
