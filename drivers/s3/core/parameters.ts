import {
  deletePrefixesConflict,
  parseRights,
  rightDefinitions,
  rightsParameters,
} from "../../../provider/contracts/extension/key-rights";
import {
  ACCESS_RULES,
  BUCKET_RULES,
  SETTING_RULES,
  s3Rules,
} from "../../../provider/contracts/s3-parameters/rules";
import {
  type Parameters,
  type Rules,
  checkParameters as check,
  formatParameters,
} from "../../common/parameters";
import type { Backend, Permission } from "./backend";
import { invalidSetting } from "./settings/setting-refusal";
import { type Tags, TAG } from "./tags";

export { type Parameters, formatParameters };

/** Read and write, read-only, or write-only access to objects. */
export type AccessMode = "rw" | "ro" | "wo";

/**
 * Validates the parameters of a create or grant. Both accept bucket, access and class keys, because an object bucket
 * claim has one map for all of them.
 *
 * @throws DriverError `invalid-argument` naming the field, key and reason.
 */
export function checkParameters(field: string, parameters: Parameters, { grantsRole = false } = {}): void {
  check(field, parameters, s3Rules({ grantsRole }));
}

/**
 * Validates the context of a delete or revoke. Setting values are not validated, so an invalid one cannot block a
 * deletion.
 *
 * @throws DriverError `invalid-argument` naming the field, key and reason.
 */
export function checkContext(field: string, context: Parameters): void {
  check(field, new Map([...context].filter(([key]) => !Object.hasOwn(SETTING_RULES, key))), s3Rules());
}

/** The parameters that need a feature, and the value with which they do not. */
const FEATURE_KEYS = [
  ["versioning", "versioning", "false"],
  ["objectLock", "objectLock", "false"],
  ["bucketPolicy", "policy", ""],
  ["bucketOwner", "owner", ""],
  ["maxObjects", "maxObjects", ""],
  ["bucketMaxObjects", "maxObjects", ""],
  ...rightsParameters.map((name) => [name, name, rightDefinitions[name].unset] as const),
] as const;

/** @throws DriverError `invalid-argument` if a parameter needs a feature that the store lacks. */
export function requireSupported(parameters: Parameters, unsupported: Backend["unsupported"]): void {
  for (const [key, feature, off] of FEATURE_KEYS) {
    const reason = unsupported[feature];
    if (reason !== undefined && (parameters.get(key) ?? off) !== off)
      throw invalidSetting(key, `${reason}; remove the parameter`);
  }
}

/** The recorded bucket parameters, which a repeated create must match. */
export function bucketIdentity(parameters: Parameters): Parameters {
  return only(BUCKET_RULES, parameters);
}

/** The recorded access parameters, which a repeated grant must match. */
export function accessIdentity(parameters: Parameters): Parameters {
  return only(ACCESS_RULES, parameters);
}

/** Returns the `bucketOwner` of a context. Invalid values are ignored. */
export function ownerIn(context: Parameters): string | undefined {
  const owner = context.get("bucketOwner") ?? "";
  return owner !== "" && SETTING_RULES.bucketOwner(owner) === undefined ? owner : undefined;
}

/** The value of a checked bucket parameter. */
export function bucketParameter(parameters: Parameters, key: keyof typeof BUCKET_RULES): string | undefined {
  return parameters.get(key);
}

/** The rights on a bucket that validated parameters ask for. */
export function permissionOf(bucket: string, parameters: Parameters): Permission {
  const mode = parameters.get("accessMode");
  return {
    bucket,
    mode: mode === "ro" || mode === "wo" ? mode : "rw",
    ...parseRights((name) => parameters.get(name)),
  };
}

/** @throws DriverError `invalid-argument` if the rights of a grant do not fit each other. */
export function requireConsistentRights(parameters: Parameters): void {
  const problem = deletePrefixesConflict(parseRights((name) => parameters.get(name)));
  if (problem !== undefined) throw invalidSetting("deletePrefixes", problem);
}

/** The record of an account's parameters. Tags cannot contain commas, so they become colons, which no right has. */
export function formatAccessRecord(parameters: Parameters): string {
  return formatParameters(accessIdentity(parameters)).replaceAll(",", ":");
}

/** The inverse of {@link formatAccessRecord}. */
export function parseAccessRecord(line: string): Parameters {
  return parseParameters(line.replaceAll(":", ","));
}

/** The inverse of {@link formatParameters}. */
export function parseParameters(line: string): Parameters {
  return new Map(
    line
      .split(" ")
      .map((pair) => pair.split("="))
      .map(([key = "", ...value]) => [key, value.join("=")]),
  );
}

/** Whether the bucket with this record is emptied before it is deleted. */
export function emptiesOnDelete(record: Tags): boolean {
  return (
    (record[TAG.emptyOnDelete] ?? parseParameters(record[TAG.parameters] ?? "").get("emptyOnDelete")) ===
    "true"
  );
}

function only(rules: Rules, parameters: Parameters): Parameters {
  return new Map([...parameters].filter(([key]) => Object.hasOwn(rules, key)));
}
