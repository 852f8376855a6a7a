import type { BucketSettings as WireSettings } from "../../../gen/extension.v1/pulumicosi/extension/v1/extension";
import { readRecord, readString } from "../../util/values";
import { decodeAmazonFilter } from "./amazon-filter";
import { gainsAllow, normalizedPolicy } from "./policy";
import type { Settings } from "./settings";

/** The values that a program can declare, with the limits of `quota` at the top level. */
type Declarable = Omit<Settings, "quota"> & NonNullable<Settings["quota"]>;

/** A setting of the extension service. `publicRead` is written as a part of `policy`. */
export type SettingField = Exclude<keyof Declarable, "publicRead">;

/** What a setting can do to the data in a bucket, as messages say it. */
export const risks = {
  expire: "expire objects",
  lock: "lock objects",
  publish: "publish objects",
  disclose: "send object names to another service",
  overwrite: "let overwritten objects be lost",
  purge: "delete the objects with the bucket",
} as const;

export type Risk = keyof typeof risks;

/** The facts about one setting that the provider, the driver, `review` and the policy pack share. */
export interface SettingDefinition {
  readonly risk: Risk | "none";
  /** Whether a different value raises the risk. @default any value that is not empty */
  readonly isRiskier?: (wanted: WireSettings, stored: WireSettings) => boolean;
  /** The input that holds it. @default `settings` itself */
  readonly group?: "quota";
  /** Another input that also writes it. */
  readonly impliedBy?: keyof Settings;
  /** Rook's name for it, which classes use in their parameters and allow lists. */
  readonly parameter?: string;
  /** Its effect on a released bucket, and the value that ends it. */
  readonly lasting?: { readonly effect: string; readonly empty?: string };
  /** Its value without the differences that stores introduce. @default the value, with lists as sets */
  readonly comparable?: (settings: WireSettings) => unknown;
  /** Its value as a program declares it. @default the value without its empty members */
  readonly declared?: (settings: WireSettings) => unknown;
}

const table = {
  versioning: { risk: "overwrite", isRiskier: (wanted) => !wanted.versioning, impliedBy: "objectLock" },
  objectLock: { risk: "lock" },
  encryption: {
    risk: "none",
    // MinIO prefixes the key's name.
    comparable: ({ encryption }) =>
      encryption && { ...encryption, kmsKeyId: encryption.kmsKeyId.replace(/^arn:aws:kms:/, "") },
  },
  lifecycleRules: {
    risk: "expire",
    parameter: "bucketLifecycle",
    lasting: { effect: "its lifecycle rules keep deleting objects", empty: "[]" },
    // `hasOtherFields` is not a valid input, so `ignoreChanges` cannot write a rule back without its filters.
    declared: ({ lifecycleRules }) =>
      lifecycleRules.map(({ disabled, ...rule }) => ({
        ...withoutEmptyMembers(rule),
        ...(disabled && { enabled: false }),
      })),
  },
  corsRules: {
    risk: "none",
    // The first matching rule applies, so the order of the rules matters.
    comparable: ({ corsRules }) =>
      oneRulePerOrigin(corsRules).map((rule, position) => ({
        ...rule,
        position,
        allowedHeaders: rule.allowedHeaders.map((header) => header.toLowerCase()),
        exposeHeaders: rule.exposeHeaders.map((header) => header.toLowerCase()),
        maxAgeSeconds: rule.maxAgeSeconds ?? 0,
      })),
  },
  website: { risk: "publish", lasting: { effect: "its website stays public" } },
  notifications: {
    risk: "disclose",
    isRiskier: (wanted, stored) => notifiesMore(stored.notifications, wanted.notifications),
    lasting: { effect: "its notifications keep sending object names", empty: "[]" },
    // MinIO returns the ARN with its own region.
    comparable: ({ notifications }) => notifications.map((one) => ({ ...one, ...scopeOf(one) })),
  },
  maxSize: {
    risk: "none",
    group: "quota",
    parameter: "bucketMaxSize",
    comparable: ({ maxSize }) => Math.ceil(maxSize / 1024),
    declared: ({ maxSize }) => maxSize && String(maxSize),
  },
  maxObjects: { risk: "none", group: "quota", parameter: "bucketMaxObjects" },
  tags: { risk: "none", declared: ({ tags }) => tags },
  emptyOnDelete: { risk: "purge" },
  // Last, because it may deny the other requests.
  policy: {
    risk: "publish",
    isRiskier: (wanted, stored) => gainsAllow(stored.policy, wanted.policy),
    impliedBy: "publicRead",
    parameter: "bucketPolicy",
    lasting: { effect: "its policy keeps applying, including any public access", empty: '""' },
    comparable: ({ policy }) => normalizedPolicy(policy),
  },
} as const satisfies Record<SettingField, SettingDefinition>;

/** Every setting, in the order in which they are written. */
export const settingTable: Readonly<Record<SettingField, SettingDefinition>> = table;

/** The settings with one of these risks. Code that handles a risk uses it as the key of a total record. */
export type FieldWithRisk<Kind extends Risk> = {
  [Field in SettingField]: (typeof table)[Field]["risk"] extends Kind ? Field : never;
}[SettingField];

/** True if a target gets events about objects that it got none about. Takes the lists of a program or a message. */
export function notifiesMore(before: readonly unknown[], after: readonly unknown[]): boolean {
  const earlier = before.map(scopeOf);
  return after
    .map(scopeOf)
    .some(
      ({ target, prefix, suffix }) =>
        !earlier.some(
          (old) => old.target === target && prefix.startsWith(old.prefix) && suffix.endsWith(old.suffix),
        ),
    );
}

/** The target and filters of a notification, without the differences in how stores spell them. */
function scopeOf(notification: unknown) {
  const { target, prefix, suffix } = readRecord(notification);
  // Ceph's topics have no AWS account ID.
  const isAtAmazon = /^arn:aws[^:]*:\w+:[^:]+:\d{12}:/.test(readString(target));
  const filter = (value: unknown) => (isAtAmazon ? decodeAmazonFilter(readString(value)) : readString(value));
  return { target: withoutMinioRegion(readString(target)), prefix: filter(prefix), suffix: filter(suffix) };
}

function withoutMinioRegion(arn: string): string {
  return arn.replace(/^arn:minio:sqs:[^:]*/, "arn:minio:sqs:");
}

/** Splits CORS rules without changing their meaning. */
export function oneRulePerOrigin(rules: WireSettings["corsRules"]): WireSettings["corsRules"] {
  return rules.flatMap((rule) =>
    [...new Set(rule.allowedOrigins)].sort().map((origin) => ({ ...rule, allowedOrigins: [origin] })),
  );
}

/** Removes the members that a message has only by default. */
export function withoutEmptyMembers(message: object): object {
  return Object.fromEntries(
    Object.entries(message).filter(([, value]) =>
      typeof value === "object" ? Object.keys(value as object).length > 0 : Boolean(value),
    ),
  );
}
