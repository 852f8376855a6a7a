import { isRecord, mapValues, tryParseJson } from "../../util/values";
import { unordered } from "./unordered";

type Statement = Readonly<Record<string, unknown>>;

/** Replaces the placeholder `${bucket}` in the JSON text of a policy. */
export function policyFor(bucketId: string, policy: string): string {
  return policy.replaceAll("${bucket}", () => JSON.stringify(bucketId).slice(1, -1));
}

/** A bucket policy without the differences that stores introduce when they rewrite one. */
export function normalizedPolicy(policy: string): unknown {
  return isRecord(tryParseJson(policy)) ? JSON.parse(policy, normalize) : policy;
}

/** True if two policies differ at most in values, and not in their statements' effects and elements. */
export function samePolicyOutline(one: string, other: string): boolean {
  const outline = (value: unknown, key = ""): unknown => {
    if (Array.isArray(value)) return value.map((item) => outline(item));
    if (!isRecord(value)) return key === "Effect" ? value : "";
    return mapValues(value, outline);
  };
  return unordered(outline(statementsOf(one))) === unordered(outline(statementsOf(other)));
}

/** The normalized statements of a policy. Invalid JSON has none. */
export function statementsOf(policy: string): Statement[] {
  const document = normalizedPolicy(policy);
  return isRecord(document) ? [document["Statement"]].flat().filter(isRecord) : [];
}

/** True if a normalized statement has the principal `*`. */
export function isForEveryone({ Principal }: Statement): boolean {
  return isRecord(Principal) && [Principal["AWS"]].flat().includes("*");
}

/** True if a policy has an Allow statement for the principal `*`. */
export function allowsEveryone(policy: string): boolean {
  return statementsOf(policy).some(
    (statement) => statement["Effect"] === "Allow" && isForEveryone(statement),
  );
}

/** True unless the new policy repeats every Deny statement of the old one. */
export function losesDeny(before: string, after: string): boolean {
  return hasOwnStatement("Deny", before, after);
}

/** True unless the old policy already had every Allow statement of the new one. */
export function gainsAllow(before: string, after: string): boolean {
  return hasOwnStatement("Allow", after, before);
}

/** True if the new policy is the old one without some of its Allow statements. */
export function onlyLosesAllow(before: string, after: string): boolean {
  const hasSameDenies = !losesDeny(before, after) && !losesDeny(after, before);
  return hasSameDenies && gainsAllow(after, before) && !gainsAllow(before, after);
}

function hasOwnStatement(effect: string, policy: string, other: string): boolean {
  const shared = new Set(statementsOf(other).map(unordered));
  return statementsOf(policy).some(
    (statement) => statement["Effect"] === effect && !shared.has(unordered(statement)),
  );
}

/** The statements of a policy for a message. A condition can hold a token, as with `aws:Referer`. */
export function withoutConditionValues(policy: string): unknown {
  const hide = (value: unknown): unknown => (isRecord(value) ? mapValues(value, hide) : "[secret]");
  return statementsOf(policy).map(({ Condition, ...rest }) => ({
    ...rest,
    ...(Condition !== undefined && { Condition: hide(Condition) }),
  }));
}

function normalize(key: string, value: unknown): unknown {
  // Labels have no effect, and stores add a default version.
  if (["Sid", "Id", "ID", "Version"].includes(key) || value === null) return undefined;
  if (key.endsWith("Principal") && unordered(value) === '"*"') return { AWS: "*" };
  if (typeof value === "string") {
    // AWS expands an account to its root user, and MinIO an address to a network. A bucket has only one partition.
    return value
      .replace(/^arn:aws-[\w-]+:s3:::/, "arn:aws:s3:::")
      .replace(/^arn:[\w-]+:iam::(\d{12}):root$/, "$1")
      .replace(/^([\d.]+)\/32$|^([\da-f:]+)\/128$/, "$1$2");
  }
  if (typeof value !== "object") return JSON.stringify(value);
  return Object.keys(value).length === 0 ? undefined : value;
}
