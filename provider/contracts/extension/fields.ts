import type { BucketSettings as WireSettings } from "../../../gen/extension.v1/pulumicosi/extension/v1/extension";

export type { WireSettings };

/** The settings of the extension service, in the order in which they are written. */
export const settingFields = [
  "versioning",
  "objectLock",
  "encryption",
  "lifecycleRules",
  "corsRules",
  "maxSize",
  "maxObjects",
  "tags",
  "emptyOnDelete",
  // Last, because it may deny the other requests.
  "policy",
] as const satisfies readonly (keyof WireSettings)[];

export type SettingField = (typeof settingFields)[number];

/** The features of the extension service that depend on the driver and its store. */
export const capabilities = [
  ...settingFields,
  "abortIncompleteMultipartUploadDays",
  "additionalBuckets",
] as const;

export type Capability = (typeof capabilities)[number];

/** The DriverGetInfo trailer that lists the capabilities. */
export const capabilitiesTrailer = "pulumi-cosi-capabilities";

/** True for the tags of a driver's ownership record and of AWS services. */
export function isReservedTag(key: string): boolean {
  return key.startsWith("cosi-") || key.startsWith("aws:");
}

/** Compares one setting, ignoring the ways in which stores rewrite a value without changing its meaning. */
export function sameSetting(field: SettingField, a: WireSettings, b: WireSettings): boolean {
  return unordered(comparable(field, a)) === unordered(comparable(field, b));
}

function comparable(field: SettingField, settings: WireSettings): unknown {
  if (field === "maxSize") return Math.ceil(settings.maxSize / 1024);
  if (field === "policy") return settings.policy && JSON.parse(settings.policy, normalizePolicy);
  if (field === "encryption" && settings.encryption !== undefined) {
    // MinIO prefixes the key's name.
    return { ...settings.encryption, kmsKeyId: settings.encryption.kmsKeyId.replace(/^arn:aws:kms:/, "") };
  }
  if (field !== "corsRules") return settings[field];
  // The first matching rule applies, so the order of the rules matters.
  return settings.corsRules.map((rule, position) => ({
    ...rule,
    position,
    allowedHeaders: rule.allowedHeaders.map((header) => header.toLowerCase()),
    exposeHeaders: rule.exposeHeaders.map((header) => header.toLowerCase()),
    maxAgeSeconds: rule.maxAgeSeconds ?? 0,
  }));
}

function normalizePolicy(key: string, value: unknown): unknown {
  // Labels have no effect, and stores add a default version.
  if (["Sid", "Id", "ID", "Version"].includes(key) || value === null) return undefined;
  if (key.endsWith("Principal") && unordered(value) === '"*"') return { AWS: "*" };
  if (typeof value === "string") return value.replace(/^arn:[\w-]+:iam::(\d{12}):root$/, "$1");
  if (typeof value !== "object") return JSON.stringify(value);
  return Object.keys(value).length === 0 ? undefined : value;
}

/** Serializes a value with lists as sets. A list of one item equals the item. */
function unordered(value: unknown): string {
  if (typeof value !== "object" || value === null) return JSON.stringify(value ?? null);
  if (Array.isArray(value)) return [...new Set(value.map(unordered))].sort().join("|");
  const members = Object.entries(value).map(([key, member]) => `${JSON.stringify(key)}:${unordered(member)}`);
  return `{${members.sort().join()}}`;
}
