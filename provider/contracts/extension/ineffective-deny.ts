// MinIO applies a bucket policy only to anonymous requests, so a Deny statement there can only limit public access.
import { matchesPattern } from "../../util/wildcards";
import { normalizedStatements } from "./policy";
import { type PolicyStatement, textsIn } from "./policy-document";
import { isPublic } from "./public-statement";
import { isMinio, type StoreProduct } from "./store-warnings";
import { unordered } from "./unordered";

/**
 * Finds a new Deny statement that the store would not enforce for anyone. The result follows the name of the input.
 *
 * @param earlier The policies whose statements are not new. Each must name the bucket as `policy` does.
 */
export function ineffectiveDeny(
  product: StoreProduct | undefined,
  policy: string,
  earlier: readonly string[],
): string | undefined {
  if (!isMinio(product)) return undefined;
  const known = new Set(earlier.flatMap(normalizedStatements).map(unordered));
  const statements = normalizedStatements(policy);
  const published = statements.filter(isPublic);
  const isIneffective = (statement: PolicyStatement) =>
    statement.Effect === "Deny" &&
    !known.has(unordered(statement)) &&
    !published.some((allowed) => mayLimit(statement, allowed));
  if (!statements.some(isIneffective)) return undefined;
  return (
    `has a new Deny statement that would have no effect. ${product} does not apply it to keys, and it limits no public ` +
    "access. Remove the statement. To restrict a key, set allowDelete: false or prefix on its access."
  );
}

/** False only if no anonymous request can match both statements. */
function mayLimit(denial: PolicyStatement, allowed: PolicyStatement): boolean {
  const share = (key: "Action" | "Resource", patternOf: (text: string) => string) => {
    // `NotAction` and `NotResource` may cover anything.
    if (denial[key] === undefined || allowed[key] === undefined) return true;
    const patterns = textsIn(allowed[key]).map(patternOf);
    return textsIn(denial[key]).some((text) => patterns.some((other) => mayOverlap(patternOf(text), other)));
  };
  return (
    // Equivalent mutant: `"Allow"` to `""`, because every effect but Deny counts as one that allows.
    isPublic({ ...denial, Effect: "Allow" }) &&
    share("Action", (action) => action.toLowerCase()) &&
    share("Resource", objectPattern)
  );
}

/** A policy can name only its own bucket, so this drops the name. MinIO takes `bucket/*` to include the bucket itself. */
function objectPattern(resource: string): string {
  // Equivalent mutant: `""` to `"Stryker was here!"`, because a split has at least one part.
  const [name = "", ...path] = resource.split("/");
  return name.includes("*") ? "*" : path.join("/");
}

/** Compares two patterns up to their first wildcards or policy variables. */
function mayOverlap(one: string, other: string): boolean {
  const startOf = (pattern: string) => pattern.replace(/([*?]|\$\{).*/s, "*");
  return matchesPattern(startOf(one), startOf(other)) || matchesPattern(startOf(other), startOf(one));
}
