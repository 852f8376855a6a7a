import { BucketSettings } from "../../../gen/extension.v1/pulumicosi/extension/v1/extension";
import { billionthsOf } from "../../util/quantity";
import { isRecord } from "../../util/values";
import type { SettingField, WireSettings } from "./fields";
import { policyFor } from "./policy";
import { readPolicy } from "./policy-document";
import { settingTable, withoutEmptyMembers } from "./setting-table";
import type { Settings } from "./settings";

/** Converts validated settings to the extension's message. */
export function toWire(settings: Settings, bucketId: string): WireSettings {
  const { quota, lifecycleRules, objectLock, versioning } = settings;
  return BucketSettings.fromPartial({
    ...settings,
    versioning: versioning ?? Boolean(objectLock),
    lifecycleRules: (lifecycleRules ?? []).map((rule) => ({ ...rule, disabled: rule.enabled === false })),
    maxSize: bytesOf(quota?.maxSize ?? "0"),
    maxObjects: quota?.maxObjects ?? 0,
    policy: policyFor(bucketId, policyOf(settings)),
  });
}

/** The policy with the statement of `publicRead`. */
export function policyOf({ policy, publicRead }: Pick<Settings, "policy" | "publicRead">): string {
  if (publicRead !== true) return policy ?? "";
  const { document = { Version: "2012-10-17", Statement: [] } } = readPolicy(policy ?? "");
  const statement = {
    Effect: "Allow",
    Principal: "*",
    Action: "s3:GetObject",
    Resource: "arn:aws:s3:::${bucket}/*",
  };
  return JSON.stringify({ ...document, Statement: [document["Statement"], statement].flat() });
}

/** The bytes of a Kubernetes quantity, or 0 if it is invalid. */
export function bytesOf(quantity: string): number {
  return Number((billionthsOf(quantity) ?? 0n) / 10n ** 9n);
}

/** Replaces one setting with the store's value, in the form that a program would use. */
export function withStoredValue(settings: Settings, field: SettingField, stored: WireSettings): Settings {
  const { group, declared = (all: WireSettings) => withoutDefaults(all[field]) } = settingTable[field];
  if (group !== undefined)
    return withMember(settings, group, withMember({ ...settings[group] }, field, declared(stored)));
  const others = field === "policy" ? withMember(settings, "publicRead", undefined) : settings;
  return withMember(others, field, declared(stored));
}

/** Sets a member. `undefined`, and a limit of 0, remove it. */
function withMember<T extends object>(object: T, key: string, value: unknown): T {
  const result = { ...object, [key]: value };
  if (value === undefined || value === 0) Reflect.deleteProperty(result, key);
  return result;
}

function withoutDefaults(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutDefaults);
  return isRecord(value) ? withoutEmptyMembers(value) : value;
}
