import type { Rules } from "../../contracts/fields/parameter-rules";
import { nearName } from "../../util/near-name";
import { documentLimitProblem, isWithinDocumentLimits } from "../../util/json-text";
import { billionthsOf } from "../../util/quantity";
import { canonical, isRecord, isUnknown, mapValues, tryParseJson } from "../../util/values";
import { objectStoreOf } from "./class-parameters";

type StringMap = Readonly<Record<string, string>>;

interface KnownKey {
  /** Validates a non-empty value. */
  readonly problem?: (text: string) => string | undefined;
  /** Maps equivalent values to the same string. Returns `undefined` for an invalid value. */
  readonly normalize?: (text: string) => string | undefined;
}

const quantity: KnownKey = {
  problem: (text) =>
    billionthsOf(text) === undefined
      ? `is ${JSON.stringify(text)}. Use a quantity such as "1000", "2G" or "4Ki"`
      : undefined,
  normalize: (text) => billionthsOf(text)?.toString(),
};

const document = (problem: (text: string) => string | undefined, example: string): KnownKey => ({
  problem: (text) => {
    const found = problem(text);
    return found === undefined ? undefined : `${found}. Example: ${example}`;
  },
  normalize: (text) => {
    const parsed = isWithinDocumentLimits(text) ? parseDocument(text) : undefined;
    return parsed === undefined ? undefined : normalizeDocument(parsed);
  },
});

/** Source: Rook, object bucket claims, `additionalConfig`. */
const known = new Map<string, KnownKey>([
  ["maxObjects", quantity],
  ["maxSize", quantity],
  ["bucketMaxObjects", quantity],
  ["bucketMaxSize", quantity],
  ["bucketPolicy", document(policyProblem, '{"Version":"2012-10-17","Statement":[…]}')],
  ["bucketLifecycle", document(lifecycleProblem, '{"Rules":[{"ID":"old","Status":"Enabled",…}]}')],
  ["bucketOwner", {}],
]);

/** The `additionalConfig` keys that Rook defines. */
export const knownConfigKeys: readonly string[] = [...known.keys()];

/** OBC-079: the keys that a claim may set unless its class lists others. */
export const defaultAllowedConfig: readonly string[] = ["maxObjects", "maxSize"];

/** OBC-006: keys that only the class may set. */
const classOnlyKeys: readonly string[] = [
  "objectStore",
  "objectStoreName",
  "objectStoreNamespace",
  "bucketName",
  "bucketID",
  "reclaimPolicy",
  "provisioner",
];

export interface ConfigRules {
  readonly allowed: readonly string[];
  readonly parameters: StringMap;
  /** Only the keys of a bundled driver are known. */
  readonly driverRules?: Rules | undefined;
}

/** Validates `additionalConfig`, skipping unknown values. An empty string is always valid and removes the setting. */
export function additionalConfigProblem(config: unknown, rules: ConfigRules): string | undefined {
  if (isUnknown(config)) return undefined;
  const entries = config ?? {};
  if (!isRecord(entries)) return "must be a map of strings";
  for (const [key, value] of Object.entries(entries)) {
    if (isUnknown(value)) continue;
    const problem = entryProblem(key, value, rules);
    if (problem !== undefined) return problem;
  }
  const problem = ownerQuotaProblem({ ...entries, ...rules.parameters });
  return problem === undefined ? undefined : `combined with the class parameters ${problem}`;
}

function entryProblem(key: string, value: unknown, rules: ConfigRules): string | undefined {
  const { allowed, parameters, driverRules } = rules;
  const named = JSON.stringify(key);
  if (typeof value !== "string") {
    return `key ${named} must have a string value`;
  }
  const fromClass = classValue(key, parameters);
  if (fromClass !== undefined && sameEntry(key, value, fromClass)) return undefined;
  if (fromClass !== undefined || classOnlyKeys.includes(key)) {
    return `key ${named} can only be set by the class. Remove it or use another class`;
  }
  const invalid = value === "" ? undefined : known.get(key)?.problem?.(value);
  const notAllowed =
    `is not allowed by the class (allowed: ${listed(allowed)}). Remove it or add it to ` +
    "allowedAdditionalConfig";
  // To allow a key does not help if the driver then rejects it.
  const problem = allowed.includes(key)
    ? invalid
    : ((driverRules && (unknownKeyProblem(key, driverRules) ?? invalid)) ?? notAllowed);
  return problem === undefined ? undefined : `key ${named} ${problem}`;
}

function unknownKeyProblem(key: string, driverRules: Rules): string | undefined {
  if (Object.hasOwn(driverRules, key)) return undefined;
  const near = nearName(key, Object.keys(driverRules));
  const advice = near === undefined ? `use a setting: ${listed(knownConfigKeys)}` : `rename it to "${near}"`;
  return `is unknown to the driver. Remove it, or ${advice}`;
}

/** OBC-034: the object store's name has two keys. */
function classValue(key: string, parameters: StringMap): string | undefined {
  const isStore = key === "objectStore" || key === "objectStoreName";
  return isStore ? objectStoreOf(parameters).name : parameters[key];
}

function listed(keys: readonly string[]): string {
  return keys.map((key) => JSON.stringify(key)).join(", ") || "none";
}

/** OBC-119: `maxObjects` and `maxSize` are account quotas, which must not be applied to an existing user. */
export function ownerQuotaProblem(parameters: Readonly<Record<string, unknown>>): string | undefined {
  if ((parameters["bucketOwner"] ?? "") === "") return undefined;
  const quotas = ["maxObjects", "maxSize"].filter((key) => key in parameters);
  if (quotas.length === 0) return undefined;
  const bucketQuotas = quotas.map((key) => `bucket${key.charAt(0).toUpperCase()}${key.slice(1)}`);
  return (
    `cannot set both bucketOwner and ${quotas.join(" and ")}, which would change the quota for all of the ` +
    `owner's buckets. Use ${bucketQuotas.join(" and ")}, or remove bucketOwner`
  );
}

/** OBC-080: compares normalized values. An absent map equals an empty one, but an empty value is significant. */
export function sameConfig(left: StringMap | null | undefined, right: StringMap | null | undefined): boolean {
  return normalizeConfig(left) === normalizeConfig(right);
}

function normalizeConfig(config: StringMap | null | undefined): string {
  const entries = Object.entries(config ?? {}).map(
    ([key, value]) => [key, normalizeEntry(key, value)] as const,
  );
  return canonical(Object.fromEntries(entries));
}

function sameEntry(key: string, left: string, right: string): boolean {
  return canonical(normalizeEntry(key, left)) === canonical(normalizeEntry(key, right));
}

/** A normalized value is wrapped in an array, so that it never equals a raw one. */
function normalizeEntry(key: string, value: unknown): unknown {
  const normalized = typeof value === "string" ? known.get(key)?.normalize?.(value) : undefined;
  return normalized === undefined ? value : [normalized];
}

/** The parameters of a claim's create and grant. The class takes precedence. */
export function createParameters(
  parameters: StringMap,
  config: StringMap | null | undefined,
): Record<string, string> {
  return { ...config, ...parameters };
}

/** Parses a JSON object. Returns `undefined` for anything else. */
function parseDocument(text: string): Record<string, unknown> | undefined {
  const document = tryParseJson(text);
  return isRecord(document) ? document : undefined;
}

/** The store validates the policy's content. */
function policyProblem(text: string): string | undefined {
  return (
    documentLimitProblem(text) ?? (parseDocument(text) === undefined ? "is not a JSON object" : undefined)
  );
}

function lifecycleProblem(text: string): string | undefined {
  const beyondLimit = documentLimitProblem(text);
  if (beyondLimit !== undefined) return beyondLimit;
  const document = parseDocument(text);
  if (document === undefined) return "is not a JSON object";
  const rules = document["Rules"];
  if (!Array.isArray(rules)) return 'has no "Rules" array';
  // The store would reject it only after the bucket is created.
  if (rules.length === 0) return 'has an empty "Rules" array';
  return rules.every(isRecord) ? undefined : 'has a "Rules" entry that is not an object';
}

/** Normalizes key order, whitespace, single-string arrays and the order of lifecycle rules. */
function normalizeDocument(document: Record<string, unknown>): string {
  const rules = document["Rules"];
  const sorted = Array.isArray(rules)
    ? rules.map((rule) => canonical(unwrapSingletons(rule))).sort()
    : undefined;
  return canonical([unwrapSingletons({ ...document, Rules: undefined }), sorted]);
}

/** S3 treats a string and an array of that one string alike. */
function unwrapSingletons(value: unknown): unknown {
  if (Array.isArray(value)) {
    const entries: readonly unknown[] = value;
    const [first] = entries;
    return entries.length === 1 && typeof first === "string" ? first : entries.map(unwrapSingletons);
  }
  if (!isRecord(value)) return value;
  return mapValues(value, unwrapSingletons);
}
