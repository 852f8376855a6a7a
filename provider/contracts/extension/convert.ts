import { BucketSettings } from "../../../gen/extension.v1/pulumicosi/extension/v1/extension";
import { billionthsOf } from "../../util/quantity";
import type { SettingField, WireSettings } from "./fields";
import type { Settings } from "./settings";

/** Converts validated settings to the extension's message. */
export function toWire(settings: Settings, bucketId: string): WireSettings {
  const { quota, lifecycleRules, policy, objectLock, versioning } = settings;
  return BucketSettings.fromPartial({
    ...settings,
    versioning: versioning ?? Boolean(objectLock),
    lifecycleRules: (lifecycleRules ?? []).map((rule) => ({ ...rule, disabled: rule.enabled === false })),
    maxSize: bytesOf(quota?.maxSize ?? "0"),
    maxObjects: quota?.maxObjects ?? 0,
    policy: (policy ?? "").replaceAll("${bucket}", () => JSON.stringify(bucketId).slice(1, -1)),
  });
}

/** The bytes of a Kubernetes quantity, or 0 if it is invalid. */
export function bytesOf(quantity: string): number {
  return Number((billionthsOf(quantity) ?? 0n) / 10n ** 9n);
}

/** Replaces one setting with the store's value, in the form that a program would use. */
export function withStoredValue(settings: Settings, field: SettingField, stored: WireSettings): Settings {
  switch (field) {
    case "maxSize":
      return withMember(
        settings,
        "quota",
        withMember({ ...settings.quota }, field, stored.maxSize && String(stored.maxSize)),
      );
    case "maxObjects":
      return withMember(settings, "quota", withMember({ ...settings.quota }, field, stored.maxObjects));
    case "lifecycleRules":
      // `hasOtherFields` is not a valid input, so `ignoreChanges` cannot write a rule back without its filters.
      return withMember(
        settings,
        field,
        stored.lifecycleRules.map(({ disabled, ...rule }) => ({
          ...withoutDefaults(rule),
          ...(disabled && { enabled: false }),
        })),
      );
    case "corsRules":
      return withMember(settings, field, stored.corsRules.map(withoutDefaults));
    case "objectLock":
    case "encryption":
      return withMember(settings, field, stored[field] && withoutDefaults(stored[field]));
    case "versioning":
    case "emptyOnDelete":
    case "tags":
    case "policy":
      return withMember(settings, field, stored[field]);
  }
}

/** Sets a member. `undefined`, and a limit of 0, remove it. */
function withMember<T extends object>(object: T, key: keyof T, value: unknown): T {
  const result = { ...object, [key]: value };
  if (value === undefined || value === 0) Reflect.deleteProperty(result, key);
  return result;
}

function withoutDefaults(message: object): object {
  return Object.fromEntries(
    Object.entries(message).filter(([, value]) =>
      typeof value === "object" ? Object.keys(value as object).length > 0 : Boolean(value),
    ),
  );
}
