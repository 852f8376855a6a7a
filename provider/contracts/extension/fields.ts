import type { BucketSettings as WireSettings } from "../../../gen/extension.v1/pulumicosi/extension/v1/extension";
import { rightsParameters } from "./key-rights";
import { type SettingField, settingTable } from "./setting-table";
import { unordered } from "./unordered";

export type { SettingField, WireSettings };

/** The settings of the extension service, in the order in which they are written. */
export const settingFields = Object.keys(settingTable) as readonly SettingField[];

/** The capabilities for parts of a setting or a grant. */
const partialCapabilities = [
  "abortIncompleteMultipartUploadDays",
  "lifecycleTags",
  "lifecycleSizes",
  "newerNoncurrentVersions",
  "additionalBuckets",
] as const;

/** The capabilities of release 0.2.0. A Driver's record from that release says nothing about the others. */
export const firstCapabilities = [
  ...(["versioning", "objectLock", "encryption", "lifecycleRules", "corsRules", "website"] as const),
  ...(["maxSize", "maxObjects", "tags", "emptyOnDelete", "policy"] as const),
  ...partialCapabilities,
];

/** The features of the extension service that depend on the driver and its store. */
export const capabilities = [...settingFields, ...partialCapabilities, ...rightsParameters, "roles"] as const;

export type Capability = (typeof capabilities)[number];

/** The DriverGetInfo trailer that lists the capabilities. */
export const capabilitiesTrailer = "pulumi-cosi-capabilities";

/** True for the tags of a driver's ownership record and of AWS services. */
export function isReservedTag(key: string): boolean {
  return key.startsWith("cosi-") || key.startsWith("aws:");
}

/** Compares one setting, ignoring the ways in which stores rewrite a value without changing its meaning. */
export function sameSetting(field: SettingField, a: WireSettings, b: WireSettings): boolean {
  return comparableSetting(field, a) === comparableSetting(field, b);
}

/** The text that {@link sameSetting} compares. The state has digests of it, so a change makes such values differ. */
export function comparableSetting(field: SettingField, value: WireSettings): string {
  const { comparable = (settings: WireSettings) => settings[field] } = settingTable[field];
  return unordered(comparable(value));
}

/** True if a value, in a program or a message, changes how the bucket behaves. */
export function hasEffect(field: SettingField, value: unknown): boolean {
  if (typeof value !== "object" || value === null) return Boolean(value);
  return field === "objectLock" || Object.keys(value).length > 0;
}
