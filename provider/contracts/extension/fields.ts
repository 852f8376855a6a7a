import type { BucketSettings as WireSettings } from "../../../gen/extension.v1/pulumicosi/extension/v1/extension";
import { rightsParameters } from "./key-rights";
import { normalizedPolicy } from "./policy";
import { unordered } from "./unordered";

export type { WireSettings };

/** The settings of the extension service, in the order in which they are written. */
export const settingFields = [
  "versioning",
  "objectLock",
  "encryption",
  "lifecycleRules",
  "corsRules",
  "website",
  "maxSize",
  "maxObjects",
  "tags",
  "emptyOnDelete",
  // Last, because it may deny the other requests.
  "policy",
] as const satisfies readonly (keyof WireSettings)[];

export type SettingField = (typeof settingFields)[number];

/** The capabilities of release 0.2.0. A Driver's record from that release says nothing about the others. */
export const firstCapabilities = [
  ...settingFields,
  "abortIncompleteMultipartUploadDays",
  "lifecycleTags",
  "lifecycleSizes",
  "newerNoncurrentVersions",
  "additionalBuckets",
] as const;

/** The features of the extension service that depend on the driver and its store. */
export const capabilities = [...firstCapabilities, ...rightsParameters, "roles"] as const;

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

/** Splits CORS rules without changing their meaning. */
export function oneRulePerOrigin(rules: WireSettings["corsRules"]): WireSettings["corsRules"] {
  return rules.flatMap((rule) =>
    [...new Set(rule.allowedOrigins)].sort().map((origin) => ({ ...rule, allowedOrigins: [origin] })),
  );
}

function comparable(field: SettingField, settings: WireSettings): unknown {
  if (field === "maxSize") return Math.ceil(settings.maxSize / 1024);
  if (field === "policy") return normalizedPolicy(settings.policy);
  if (field === "encryption" && settings.encryption !== undefined) {
    // MinIO prefixes the key's name.
    return { ...settings.encryption, kmsKeyId: settings.encryption.kmsKeyId.replace(/^arn:aws:kms:/, "") };
  }
  if (field !== "corsRules") return settings[field];
  // The first matching rule applies, so the order of the rules matters.
  return oneRulePerOrigin(settings.corsRules).map((rule, position) => ({
    ...rule,
    position,
    allowedHeaders: rule.allowedHeaders.map((header) => header.toLowerCase()),
    exposeHeaders: rule.exposeHeaders.map((header) => header.toLowerCase()),
    maxAgeSeconds: rule.maxAgeSeconds ?? 0,
  }));
}
