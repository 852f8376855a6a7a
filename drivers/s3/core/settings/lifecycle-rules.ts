import { isDeepStrictEqual } from "node:util";
import type * as sdk from "@aws-sdk/client-s3";
import type { LifecycleRule as WireRule } from "../../../../gen/extension.v1/pulumicosi/extension/v1/extension";
import { isRecord } from "../../../../provider/util/values";
import { fromTagEntries, toTagEntries } from "../tags";

/** A lifecycle rule of the S3 API. */
export type Rule = Omit<sdk.LifecycleRule, "Prefix"> & {
  /** The deprecated form of `Filter.Prefix`. Ceph returns it for a rule without a filter. */
  Prefix?: string | undefined;
  /** Only in a stored rule: the members that S3 does not define, such as MinIO's `ExpiredObjectAllVersions`. */
  Extensions?: Readonly<Record<string, string>>;
};

/** Converts a rule of the extension service. */
export function toS3Rule(rule: WireRule): Rule {
  const {
    expirationDays: Days,
    noncurrentVersionExpirationDays: NoncurrentDays,
    abortIncompleteMultipartUploadDays: DaysAfterInitiation,
  } = rule;
  return {
    ID: rule.id,
    Status: rule.disabled ? "Disabled" : "Enabled",
    Filter: toS3Filter(rule),
    ...(rule.expiredObjectDeleteMarker && { Expiration: { ExpiredObjectDeleteMarker: true } }),
    ...(Days > 0 && { Expiration: { Days } }),
    ...(NoncurrentDays > 0 && {
      NoncurrentVersionExpiration: {
        NoncurrentDays,
        NewerNoncurrentVersions: rule.newerNoncurrentVersions || undefined,
      },
    }),
    ...(DaysAfterInitiation > 0 && { AbortIncompleteMultipartUpload: { DaysAfterInitiation } }),
  };
}

/** S3 takes one condition directly, and several inside `And`. */
function toS3Filter({
  prefix,
  tags,
  objectSizeGreaterThan,
  objectSizeLessThan,
}: WireRule): sdk.LifecycleRuleFilter {
  const Tags = toTagEntries(tags);
  const others = {
    ...(prefix !== "" && { Prefix: prefix }),
    ...(objectSizeGreaterThan > 0 && { ObjectSizeGreaterThan: objectSizeGreaterThan }),
    ...(objectSizeLessThan > 0 && { ObjectSizeLessThan: objectSizeLessThan }),
  };
  const conditions = Object.keys(others).length + Tags.length;
  if (conditions > 1) return { And: { ...others, Tags } };
  return conditions === 0 ? { Prefix: "" } : { ...others, Tag: Tags[0] };
}

/** Converts a stored rule. Anything that the conversion loses sets `hasOtherFields`. */
export function fromS3Rule(rule: Rule): WireRule {
  const filter = filterOf(rule);
  const converted = {
    id: rule.ID ?? "",
    disabled: rule.Status !== "Enabled",
    prefix: filter.Prefix ?? "",
    tags: fromTagEntries(filter.Tags ?? []),
    objectSizeGreaterThan: filter.ObjectSizeGreaterThan ?? 0,
    objectSizeLessThan: filter.ObjectSizeLessThan ?? 0,
    newerNoncurrentVersions: rule.NoncurrentVersionExpiration?.NewerNoncurrentVersions ?? 0,
    expirationDays: rule.Expiration?.Days ?? 0,
    noncurrentVersionExpirationDays: rule.NoncurrentVersionExpiration?.NoncurrentDays ?? 0,
    abortIncompleteMultipartUploadDays: rule.AbortIncompleteMultipartUpload?.DaysAfterInitiation ?? 0,
    expiredObjectDeleteMarker: rule.Expiration?.ExpiredObjectDeleteMarker ?? false,
    hasOtherFields: false,
  };
  return { ...converted, hasOtherFields: !isStoredAs(toS3Rule(converted), rule) };
}

/** The conditions of a rule, from any of the forms that S3 allows. */
export function filterOf({ Prefix, Filter = {} }: Rule): sdk.LifecycleRuleAndOperator {
  const { And, Tag, ...single } = Filter;
  const Tags = [...(Tag?.Key ? [Tag] : []), ...(And?.Tags ?? [])];
  return { ...single, ...And, Prefix: [And?.Prefix, single.Prefix, Prefix].find(Boolean), Tags };
}

/** True if the stored rules have the effect of the wanted ones, in any order. */
export function sameRules(wanted: readonly Rule[], stored: readonly Rule[]): boolean {
  return (
    wanted.length === stored.length &&
    wanted.every((rule) => stored.some((other) => isStoredAs(rule, other))) &&
    stored.every((other) => wanted.some((rule) => isStoredAs(rule, other)))
  );
}

/** The paths of the wanted members that the store dropped or changed. */
export function lostMembers(wanted: readonly Rule[], stored: readonly Rule[]): string[] {
  const lost = wanted.flatMap((rule) => {
    const kept = stored.filter(({ ID }) => !rule.ID || ID === rule.ID).flatMap(effectOf);
    return effectOf(rule).filter((member) => !kept.includes(member));
  });
  return [...new Set(lost.map((member) => member.replace(/=.*/s, "")))];
}

/** Stores generate an ID for a rule that has none. */
function isStoredAs(rule: Rule, stored: Rule): boolean {
  return (!rule.ID || rule.ID === stored.ID) && isDeepStrictEqual(effectOf(rule), effectOf(stored));
}

/** Lists a rule's members as `path=value`, without its ID and default values. */
function effectOf(rule: Rule): string[] {
  return membersOf({ ...rule, ID: undefined, Prefix: undefined, Filter: filterOf(rule) }, "").sort();
}

function membersOf(value: unknown, path: string): string[] {
  if (value instanceof Date) return [`${path}=${value.getTime()}`];
  if (Array.isArray(value))
    return value.map((item) => `${path}=${JSON.stringify(membersOf(item, "").sort())}`);
  if (isRecord(value)) {
    return Object.entries(value).flatMap(([name, member]) =>
      membersOf(member, path ? `${path}.${name}` : name),
    );
  }
  // A size of 0 is a condition. Any other empty value is the same as none.
  const isSet = Boolean(value) || (value === 0 && path.includes("ObjectSize"));
  return isSet ? [`${path}=${JSON.stringify(value)}`] : [];
}
