import { documentLimitProblem } from "../../util/json-text";
import { quote } from "../../util/quote";
import { isRecord, tryParseJson } from "../../util/values";
import { forEveryRight, rightDefinitions } from "../extension/key-rights";
import { serviceAccountParameter, serviceAccountProblem } from "../extension/roles";
import { type Rule, type Rules, oneOf } from "../fields/parameter-rules";
import { readLifecycle } from "./lifecycle-document";
import { bytesOf } from "./quota-limit";

type Problem = (value: string) => string | undefined;

const orEmpty =
  (problem: Problem): Problem =>
  (value) =>
    value === "" ? undefined : problem(value);

const policy = orEmpty(
  (value) =>
    documentLimitProblem(value) ??
    (isRecord(tryParseJson(value))
      ? undefined
      : "is not a JSON object: use a policy document, or leave it empty"),
);

const lifecycle = orEmpty((value) => readLifecycle(value).problem);

/** Source: IAM API, CreateUser, UserName. */
const owner = orEmpty((value) =>
  /^[\w+=,.@-]{1,64}$/.test(value) ? undefined : `${quote(value)} is not the name of an IAM user`,
);

const size = orEmpty((value) => {
  const bytes = bytesOf(value);
  if (bytes === undefined) {
    return `${quote(value)} is not a size below 2^63 bytes: use a value such as 1000, 2G or 4Ki, or leave it empty`;
  }
  return bytes === 0n ? "is 0, and a quota cannot be 0: leave it empty for no quota" : undefined;
});

const count = orEmpty((value) =>
  (bytesOf(value) ?? 0n) > 0n
    ? undefined
    : `${quote(value)} is not a positive number: use a value such as 1000 or 5k, or leave it empty for no quota`,
);

/** A validator for each setting. The names are those of `additionalConfig` in Rook's object bucket claims. */
export const SETTING_RULES = {
  bucketPolicy: policy,
  bucketLifecycle: lifecycle,
  bucketOwner: owner,
  maxObjects: count,
  maxSize: size,
  bucketMaxObjects: count,
  bucketMaxSize: size,
} satisfies Record<string, Problem>;

const region: Rule = (value) =>
  /^[a-z0-9]+(-[a-z0-9]+)*$/.test(value) && value.length <= 32
    ? undefined
    : `${quote(value)} is not the name of a region (lower-case letters, digits and dashes)`;

/**
 * The immutable bucket parameters. They are recorded in one tag, which allows 256 characters: letters, digits, spaces
 * and `_ . : / = + - @`.
 */
export const BUCKET_RULES = {
  region,
  versioning: oneOf("true", "false"),
  emptyOnDelete: oneOf("true", "false"),
} satisfies Record<string, Rule>;

/** The immutable access parameters, with the same limits. */
export const ACCESS_RULES = {
  accessMode: oneOf("rw", "ro", "wo"),
  ...forEveryRight((name) => rightDefinitions[name].problem),
} satisfies Record<string, Rule>;

/** Class parameters of object bucket claims, which only the orchestrator reads. */
const CLASS_RULES = Object.fromEntries(
  ["objectStoreName", "objectStoreNamespace", "objectStore", "endpoint", "bucketName", "bucketID"].map(
    (key) => [key, (): string | undefined => undefined] as const,
  ),
) satisfies Record<string, Rule>;

const RULES: Rules = {
  ...BUCKET_RULES,
  ...SETTING_RULES,
  ...ACCESS_RULES,
  ...CLASS_RULES,
  // Not recorded, because the extension service can also enable it later.
  objectLock: oneOf("true", "false"),
};

const ROLE_RULES: Rules = { ...RULES, [serviceAccountParameter]: serviceAccountProblem };

/**
 * The parameters of a request to `cosi-driver-s3`. The driver and previews validate with the same rules.
 *
 * @param grantsRole - the request is a grant with the authentication type `IAM`.
 */
export function s3Rules({ grantsRole = false } = {}): Rules {
  return grantsRole ? ROLE_RULES : RULES;
}
