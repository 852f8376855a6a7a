import { isRecord, mapValues } from "../../util/values";
import { type PolicyStatement, readPolicy } from "./policy-document";
import { isPublic } from "./public-statement";
import { unordered } from "./unordered";

/** Replaces the placeholder `${bucket}` in the JSON text of a policy. */
export function policyFor(bucketId: string, policy: string): string {
  return policy.replaceAll("${bucket}", () => JSON.stringify(bucketId).slice(1, -1));
}

/** A bucket policy without the differences that stores introduce when they rewrite one. */
export function normalizedPolicy(policy: string): unknown {
  const { document } = readPolicy(policy);
  return document === undefined ? policy : normalized(document);
}

/** True if two policies differ at most in values, and not in their statements' effects and elements. */
export function samePolicyOutline(one: string, other: string): boolean {
  const outline = (value: unknown, key = ""): unknown => {
    if (Array.isArray(value)) return value.map((item) => outline(item));
    if (!isRecord(value)) return key === "Effect" ? value : "";
    return mapValues(value, outline);
  };
  return unordered(outline(normalizedStatements(one))) === unordered(outline(normalizedStatements(other)));
}

/** True if a policy has a statement that allows something to anonymous callers. */
export function allowsEveryone(policy: string): boolean {
  return readPolicy(policy).statements.some(isPublic);
}

/** True unless the new policy certainly repeats every Deny statement of the old one. */
export function losesDeny(before: string, after: string): boolean {
  return mayHaveOwnStatement("Deny", before, after);
}

/** True unless the old policy certainly had every Allow statement of the new one. */
export function gainsAllow(before: string, after: string): boolean {
  return mayHaveOwnStatement("Allow", after, before);
}

/** True if the new policy is the old one without some of its Allow statements. */
export function onlyLosesAllow(before: string, after: string): boolean {
  const hasSameDenies = !losesDeny(before, after) && !losesDeny(after, before);
  return hasSameDenies && gainsAllow(after, before) && !gainsAllow(before, after);
}

/** If either policy cannot be read unambiguously, any difference in their texts counts. */
function mayHaveOwnStatement(effect: "Allow" | "Deny", policy: string, other: string): boolean {
  if (policy === other) return false;
  if ([policy, other].some((text) => readPolicy(text).problem !== undefined)) return true;
  const shared = new Set(normalizedStatements(other).map(unordered));
  return normalizedStatements(policy).some(
    (statement) => statement.Effect === effect && !shared.has(unordered(statement)),
  );
}

/** The statements of a policy for a message. A condition can hold a token, as with `aws:Referer`. */
export function withoutConditionValues(policy: string): unknown {
  const hide = (value: unknown): unknown => (isRecord(value) ? mapValues(value, hide) : "[secret]");
  // An unknown key may be a misspelled condition.
  const isShown = (key: string) => /^(Effect|(Not)?(Principal|Action|Resource))$/.test(key);
  return normalizedStatements(policy).map((statement) =>
    mapValues(statement, (value, key) => (isShown(key) ? value : hide(value))),
  );
}

export function normalizedStatements(policy: string): PolicyStatement[] {
  return readPolicy(policy).statements.map(normalized).filter(isRecord);
}

function normalized(value: object): unknown {
  return JSON.parse(JSON.stringify(value), normalize);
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
