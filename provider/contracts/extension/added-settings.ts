// The expiry or public access that a resource has added to an adopted bucket, and that ends when the resource leaves the
// bucket. The provider and `review` share these rules.
import { sha256 } from "../../util/values";
import { readLifecycleDocument, readSettingsRule } from "./expiry-rules";
import { comparableSetting, hasEffect, settingFields, type WireSettings } from "./fields";
import { allowsEveryone } from "./policy";
import { readPolicy } from "./policy-document";
import { isPublic } from "./public-statement";
import type { FieldWithRisk } from "./setting-table";

/** The settings that can expire or publish objects. */
export type HazardField = FieldWithRisk<"expire" | "publish">;

/** The output `__addedSettings`. It has a setting only if the bucket had no such hazard before the resource wrote it. */
export type AddedSettings = Partial<Record<HazardField, AddedSetting>>;

export interface AddedSetting {
  /** Identifies the owner that the bucket had at that time. */
  readonly owner: string;
  /** The digest of the value that the resource last wrote. After a failed write, also those of the values before it. */
  readonly digests: readonly string[];
}

interface Hazard {
  /** Names it in a message. */
  readonly noun: string;
  /** True also for a value that cannot be read. */
  readonly mayBeIn: (value: WireSettings) => boolean;
  /** Keeps the other parts of the value, such as a Deny statement. */
  readonly removeFrom: (value: WireSettings) => WireSettings;
}

export const hazards: Readonly<Record<HazardField, Hazard>> = {
  lifecycleRules: {
    noun: "expiry",
    mayBeIn: ({ lifecycleRules, lifecycleDocument }) =>
      lifecycleRules.some(expires) ||
      readLifecycleDocument(lifecycleDocument).rules.some(({ expiries }) => expiries.length > 0),
    removeFrom: (value) => ({
      ...value,
      lifecycleRules: value.lifecycleRules.filter((rule) => !expires(rule)),
      lifecycleDocument: "",
    }),
  },
  website: {
    noun: "website",
    mayBeIn: ({ website }) => website !== undefined,
    removeFrom: (value) => ({ ...value, website: undefined }),
  },
  policy: {
    noun: "public access",
    mayBeIn: ({ policy }) => allowsEveryone(policy) || readPolicy(policy).problem !== undefined,
    removeFrom(value) {
      const { document, statements } = readPolicy(value.policy);
      const Statement = statements.filter((statement) => !isPublic(statement));
      const policy = Statement.length === 0 ? "" : JSON.stringify({ ...document, Statement });
      return { ...value, policy, publicRead: false };
    },
  },
};

export const hazardFields = settingFields.filter((field): field is HazardField => field in hazards);

/** A message has 0 for a number of days that is not set. */
function expires({ disabled, ...rule }: WireSettings["lifecycleRules"][number]): boolean {
  return readSettingsRule({ ...rule, enabled: !disabled }).expiries.some(({ after }) => after > 0);
}

export function digestOf(field: HazardField, value: WireSettings): string {
  return sha256(comparableSetting(field, value), 16);
}

/**
 * The value that a setting gets when the resource leaves the bucket. It is never one that the bucket had before.
 *
 * @returns `undefined` if someone else has changed the setting since, so that it stays.
 */
export function valueAfterLeaving(
  field: HazardField,
  { digests }: AddedSetting,
  current: WireSettings,
): WireSettings | undefined {
  // An empty value may be a stale read, so it is written too.
  if (!hasEffect(field, current[field]) && !hazards[field].mayBeIn(current)) return current;
  return digests.includes(digestOf(field, current)) ? hazards[field].removeFrom(current) : undefined;
}
