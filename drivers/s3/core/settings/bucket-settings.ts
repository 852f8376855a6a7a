import type { LifecycleRule } from "@aws-sdk/client-s3";
import { quote } from "../../../common/text";
import { jsonObject } from "./json-object";
import { readLifecycle } from "./lifecycle-document";
import { bytesOf } from "./quota-limit";

/** The parameters that a repeated create can change. An absent setting is left unchanged in the store. */
export interface BucketSettings {
  /** Policy of the bucket, in JSON; empty for none. */
  readonly policy?: string | undefined;
  /** Lifecycle rules; empty for none. */
  readonly lifecycle?: readonly LifecycleRule[] | undefined;
  /** IAM user with full access to it; empty for none. */
  readonly owner?: string | undefined;
  readonly quota?: Quota | undefined;
  /** Maximum number of objects; 0 for no limit. */
  readonly maxObjects?: bigint | undefined;
}

/** A bucket's size limit. */
export interface Quota {
  /** The parameter that set it. */
  readonly key: SizeKey;
  /** 0 for no limit. */
  readonly bytes: bigint;
}

type SizeKey = (typeof sizeKeys)[number];

/** Both keys set the bucket's quota. A claim's account has only one bucket, so an account quota is equivalent. */
const sizeKeys = ["maxSize", "bucketMaxSize"] as const;

type Problem = (value: string) => string | undefined;

const orEmpty =
  (problem: Problem): Problem =>
  (value) =>
    value === "" ? undefined : problem(value);

const policy = orEmpty((value) =>
  jsonObject(value) === undefined
    ? "is not a JSON object: use a policy document, or leave it empty"
    : undefined,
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

/** Extracts the settings from validated parameters. */
export function bucketSettings(parameters: ReadonlyMap<string, string>): BucketSettings {
  const rules = parameters.get("bucketLifecycle");
  return {
    policy: parameters.get("bucketPolicy"),
    lifecycle: rules === undefined ? undefined : rules === "" ? [] : rulesOf(rules),
    owner: parameters.get("bucketOwner"),
    quota: smallest(
      sizeKeys.flatMap((key) => {
        const bytes = bytesOf(parameters.get(key) ?? "none");
        return bytes === undefined ? [] : { key, bytes };
      }),
      ({ bytes }) => bytes,
    ),
    maxObjects: smallest(
      ["maxObjects", "bucketMaxObjects"].flatMap((key) => bytesOf(parameters.get(key) ?? "none") ?? []),
      (limit) => limit,
    ),
  };
}

function rulesOf(text: string): readonly LifecycleRule[] {
  const read = readLifecycle(text);
  if (read.problem !== undefined) throw new Error(`bucketLifecycle ${read.problem}`);
  return read.rules;
}

/** Returns the strictest quota. Zero means unlimited. */
function smallest<T>(quotas: readonly T[], limitOf: (quota: T) => bigint): T | undefined {
  const limits = quotas.filter((quota) => limitOf(quota) > 0n);
  return limits.sort((a, b) => Number(limitOf(a) - limitOf(b)))[0] ?? quotas[0];
}
