import type { LifecycleRule } from "@aws-sdk/client-s3";
import { documentLimitProblem } from "../../util/json-text";
import { quote, shorten } from "../../util/quote";
import { isRecord, tryParseJson } from "../../util/values";

/** The maximum length of an unknown member's name in a message. */
const MAX_MEMBER = 64;

/** The parsed rules, or a validation problem. */
type ParsedLifecycle =
  | { readonly rules: LifecycleRule[]; readonly problem?: never }
  | { readonly problem: string };

/** The type of a member: a scalar, a list or an object. */
type Shape = "text" | "count" | "flag" | "date" | readonly [Members] | Members;
interface Members {
  readonly [name: string]: Shape;
}

const tag = { Key: "text", Value: "text" } satisfies Members;
const scope = {
  Prefix: "text",
  ObjectSizeGreaterThan: "count",
  ObjectSizeLessThan: "count",
} satisfies Members;

const actions = {
  Expiration: { Days: "count", Date: "date", ExpiredObjectDeleteMarker: "flag" },
  Transitions: [{ Days: "count", Date: "date", StorageClass: "text" }],
  NoncurrentVersionExpiration: { NoncurrentDays: "count", NewerNoncurrentVersions: "count" },
  NoncurrentVersionTransitions: [
    { NoncurrentDays: "count", NewerNoncurrentVersions: "count", StorageClass: "text" },
  ],
  AbortIncompleteMultipartUpload: { DaysAfterInitiation: "count" },
} satisfies Members;

/** Source: Amazon S3 API, PutBucketLifecycleConfiguration, in the JSON of its command line and of Rook. */
const rule = {
  ID: "text",
  Status: "text",
  Prefix: "text",
  Filter: { ...scope, Tag: tag, And: { ...scope, Tags: [tag] } },
  ...actions,
} satisfies Members;

/** The names of a rule's members, at any depth. */
export const RULE_MEMBERS: ReadonlySet<string> = new Set(namesIn(rule));

function namesIn(shape: Shape): string[] {
  if (typeof shape === "string") return [];
  if (isList(shape)) return namesIn(shape[0]);
  return Object.entries(shape).flatMap(([name, member]) => [name, ...namesIn(member)]);
}

/**
 * Parses lifecycle rules and rejects unknown members. The SDK would drop them, so a misspelled filter could expire all
 * objects.
 */
export function readLifecycle(text: string): ParsedLifecycle {
  const beyondLimit = documentLimitProblem(text);
  if (beyondLimit !== undefined) return { problem: beyondLimit };
  const document = tryParseJson(text);
  if (!isRecord(document)) return { problem: "is not a JSON object" };
  const { Rules: rules, ...others } = document;
  const [other] = Object.keys(others);
  if (other !== undefined) return { problem: `has the unknown key ${quote(other)}; only "Rules" is allowed` };
  if (!Array.isArray(rules)) return { problem: 'has no list "Rules"' };
  if (rules.length === 0) {
    return { problem: 'has an empty list "Rules": add a rule, or use an empty string for no rules' };
  }
  const problem = rules.map((entry, index) => ruleProblem(entry, `Rules[${index}]`)).find(isText);
  return problem === undefined ? { rules: withDates(text).Rules } : { problem };
}

function ruleProblem(entry: unknown, path: string): string | undefined {
  const problem = shapeProblem(entry, rule, path);
  if (problem !== undefined || !isRecord(entry)) return problem;
  if (entry["Status"] !== "Enabled" && entry["Status"] !== "Disabled") {
    return `has no Status Enabled or Disabled in ${path}`;
  }
  if (!Object.keys(actions).some((action) => action in entry)) {
    return `has no action in ${path}: add one of ${Object.keys(actions).join(", ")}`;
  }
  // Some stores reject a rule that has neither. Others apply it to all objects.
  if ("Prefix" in entry === "Filter" in entry) {
    return `needs one of Filter and Prefix in ${path}: Filter {} stands for all objects`;
  }
  const filter = entry["Filter"];
  return isRecord(filter) && Object.keys(filter).length > 1
    ? `has more than one member in ${path}.Filter: put them into And`
    : undefined;
}

function shapeProblem(value: unknown, shape: Shape, path: string): string | undefined {
  if (typeof shape === "string") {
    return fits[shape](value) ? undefined : `has a ${path} that is not ${words[shape]}`;
  }
  if (isList(shape)) {
    if (!Array.isArray(value)) return `has a ${path} that is not a list`;
    return value.map((entry, index) => shapeProblem(entry, shape[0], `${path}[${index}]`)).find(isText);
  }
  if (!isRecord(value)) return `has a ${path} that is not an object`;
  return Object.entries(value)
    .map(([name, member]) => {
      const known = Object.hasOwn(shape, name) ? shape[name] : undefined;
      return known === undefined
        ? `has ${path}.${shorten(name, MAX_MEMBER)}, which is unknown; ${path} accepts ${Object.keys(shape).join(", ")}`
        : shapeProblem(member, known, `${path}.${name}`);
    })
    .find(isText);
}

const fits = {
  text: isText,
  count: (value: unknown) => typeof value === "number" && Number.isSafeInteger(value) && value >= 0,
  flag: (value: unknown) => typeof value === "boolean",
  date: (value: unknown) => isText(value) && !Number.isNaN(Date.parse(value)),
};

const words = {
  text: "a string",
  count: "a whole number",
  flag: "true or false",
  date: "a date such as 2030-01-31T00:00:00Z",
};

function isList(shape: readonly [Members] | Members): shape is readonly [Members] {
  return Array.isArray(shape);
}

function isText(value: unknown): value is string {
  return typeof value === "string";
}

/** Parses a validated document and converts its dates for the SDK. */
function withDates(text: string): { Rules: LifecycleRule[] } {
  return JSON.parse(text, (key, value: unknown) =>
    key === "Date" && isText(value) ? new Date(value) : value,
  ) as { Rules: LifecycleRule[] };
}
