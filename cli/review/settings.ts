import { toList } from "../../provider/util/values";
import type { Properties } from "../../policy/resources/properties";
import { isWiderPolicy } from "../../policy/resources/wider-policy";
import { isQuotaField, limitIn, tightening, type QuotaField } from "../../provider/contracts/extension/quota";
import {
  type FieldWithRisk,
  type Risk,
  notifiesMore,
  settingTable,
} from "../../provider/contracts/extension/setting-table";
import { moreAnonymousAccess } from "./anonymous";
import { daysText, soonerInSettings } from "./expiry";
import type { Category, Effect, Finding } from "./finding";
import { findBucketUsers } from "./ownership";
import type { PlannedState, PlannedStep } from "./preview";
import { parameterLimit, quotaCategory, quotaEffectText } from "./quotas";
import { appliesSettings, dataId, subjectOf } from "./resources";
import { containsHidden, hiddenOrValue, isHidden, knownProperties, readable } from "./values";

/** A bucket setting whose change can put existing data at risk, widen access to it or stop uploads. */
interface RiskySetting {
  readonly category: Category;
  readonly what: (bucket: string) => string;
  /** The values are `undefined` if unset, and may be hidden. */
  readonly isRisky: (previous: unknown, next: unknown) => boolean;
  /** The old and the new value, if they are short enough to show. Both are visible. */
  readonly change?: (previous: unknown, next: unknown) => string;
}

/** Of the settings that publish objects, the others are reported as anonymous access. */
type RiskyField = FieldWithRisk<Exclude<Risk, "publish">> | "policy" | QuotaField;

const riskySettings: Readonly<Record<RiskyField, RiskySetting>> = {
  lifecycleRules: {
    category: "data-loss",
    what: (bucket) => `objects in ${bucket} may expire sooner`,
    isRisky: (previous, next) => containsHidden(next) || soonerInSettings(previous, next).length > 0,
    change: (previous, next) => soonerInSettings(previous, next).join(", "),
  },
  emptyOnDelete: {
    category: "protection-lowered",
    what: (bucket) => `deleting ${bucket} will also delete its objects`,
    isRisky: (previous, next) => previous !== true && mayBeTrue(next),
    change: flagChange,
  },
  versioning: {
    category: "protection-lowered",
    what: (bucket) => `${bucket} will not keep overwritten or deleted objects`,
    // An undeclared setting may be enabled in the store.
    isRisky: (previous, next) =>
      next === undefined ? mayBeTrue(previous) : next !== true && previous !== false,
    change: flagChange,
  },
  objectLock: {
    category: "protection-lowered",
    what: (bucket) => `new objects in ${bucket} may get a weaker retention lock`,
    isRisky: weakensLock,
    change: (previous, next) => `${lockText(previous)} → ${lockText(next)}`,
  },
  notifications: {
    category: "access-widening",
    what: (bucket) => `a notification target may receive the names of more objects in ${bucket}`,
    isRisky: (previous, next) => containsHidden(next) || notifiesMore(toList(previous), toList(next)),
  },
  policy: {
    category: "access-widening",
    what: (bucket) => `the policy of ${bucket} may allow more access`,
    isRisky: (previous, next) =>
      containsHidden([previous, next]) || isWiderPolicy(readable(previous) ?? "", readable(next) ?? ""),
  },
  maxSize: quotaSetting("maxSize"),
  maxObjects: quotaSetting("maxObjects"),
};

function quotaSetting(field: QuotaField): RiskySetting {
  const change = (previous: unknown, next: unknown) =>
    tightening(field, limitIn(previous) ?? 0, limitIn(next) ?? 0);
  return {
    category: quotaCategory,
    what: quotaEffectText,
    isRisky: (previous, next) => isHidden(next) || change(previous, next) !== undefined,
    change: (previous, next) => change(previous, next) ?? "",
  };
}

/** Stands for a value in the store that neither the state nor the program shows. */
const unseen = "[unknown]";

/** Reports risky changes to the `settings` of existing buckets, including adopted and renamed ones. */
export function settingsFindings(steps: readonly PlannedStep[]): Finding[] {
  const usersOf = findBucketUsers(steps);
  return steps.filter(appliesSettings).flatMap((step) => {
    const { op, before, after } = step;
    const users = usersOf(step, "after");
    const earlier = [...new Set([...(op === "update" ? [step] : []), ...users.before])].flatMap(
      (user) => user.before ?? [],
    );
    const isAdopted = mayAdopt(after?.inputs ?? {});
    if (earlier.length === 0 && !isAdopted) return [];
    const owner = earlier[0] ?? after;
    const object = dataId({ before: owner, name: step.name });
    return (Object.keys(riskySettings) as RiskyField[]).flatMap((key): Finding[] => {
      const { category, what, isRisky, change } = riskySettings[key];
      const path = pathOf(key);
      const declared = declaredValue(after?.inputs, key);
      // Only an update removes a setting, and only one that no other resource declares.
      const isRemoved =
        op === "update" &&
        mayHaveWritten(before, key) &&
        users.after.every((other) => declaredValue(other.after?.inputs, key) === undefined);
      if (declared === undefined && !isRemoved) return [];
      const previous = storedValue(key, earlier.map(knownProperties), isAdopted);
      const next = declared ?? (key === "emptyOnDelete" ? parameterValue(key, after?.inputs) : undefined);
      if (!isRisky(previous, next)) return [];
      if (settingTable[key].risk === "publish" && moreAnonymousAccess(step, steps) !== undefined) return [];
      return [
        {
          category,
          ...subjectOf(step, owner),
          object,
          what: what(`bucket ${object}`),
          why: reasonFor(path, previous, next, change),
        },
      ];
    });
  });
}

/** The settings that a parameter of the same name turns on when a bucket is created. */
const flagParameters: Readonly<Record<string, RiskySetting>> = {
  emptyOnDelete: riskySettings.emptyOnDelete,
  versioning: riskySettings.versioning,
  objectLock: { ...riskySettings.objectLock, isRisky: riskySettings.versioning.isRisky },
};

/** Reports risky changes to those parameters. @param subject Such as `bucket photos`. */
export function flagEffects(subject: string, before: PlannedState, after: PlannedState): Effect[] {
  return Object.entries(flagParameters).flatMap(([key, { category, what, isRisky }]) => {
    const path = `parameters.${key}`;
    const [previous, next] = [before, after].map(({ inputs }) => flagAt(inputs, path));
    return isRisky(previous, next)
      ? { category, what: what(subject), why: reasonFor(path, previous, next, flagChange) }
      : [];
  });
}

function pathOf(key: RiskyField): string {
  return isQuotaField(key) ? `settings.quota.${key}` : `settings.${key}`;
}

/** `publicRead` also replaces the policy. Its own statement is reported as anonymous access. */
function declaredValue(properties: unknown, key: RiskyField): unknown {
  const hasPolicy = key === "policy" && hiddenOrValue(properties, "settings.publicRead") !== undefined;
  return hiddenOrValue(properties, pathOf(key)) ?? (hasPolicy ? "" : undefined);
}

function reasonFor(path: string, previous: unknown, next: unknown, change: RiskySetting["change"]): string {
  if (containsHidden(next) || (previous !== unseen && containsHidden(previous)))
    return `the preview does not show ${path}`;
  if (previous === unseen) return `${path} overwrites a value that the preview does not show`;
  return change === undefined ? `${path} changed` : `${path} changed (${change(previous, next)})`;
}

function flagChange(previous: unknown, next: unknown): string {
  return [previous, next].map((value) => (typeof value === "boolean" ? String(value) : "unset")).join(" → ");
}

function lockText(lock: unknown): string {
  const [mode, days] = [readable(hiddenOrValue(lock, "mode")), hiddenOrValue(lock, "days")];
  return mode === undefined || typeof days !== "number"
    ? "no default retention"
    : `${mode} for ${daysText(days)}`;
}

/** `nameAsId` adopts an existing bucket of the requested name. */
function mayAdopt({ existingBucketId, nameAsId, nameComputed }: Properties): boolean {
  return (existingBucketId ?? null) !== null || (mayBeTrue(nameAsId) && nameComputed !== true);
}

function mayHaveWritten(state: PlannedState | undefined, key: RiskyField): boolean {
  const properties = state === undefined ? {} : knownProperties(state);
  const written = properties["__managedSettings"];
  return Array.isArray(written) ? written.includes(key) : declaredValue(properties, key) !== undefined;
}

/** The value in the store, according to the states of the bucket's resources. */
function storedValue(key: RiskyField, states: readonly Properties[], isAdopted: boolean): unknown {
  if (states.some((state) => mayDiffer(state, key))) return unseen;
  const declared = states.map((state) => declaredValue(state, key)).find((value) => value !== undefined);
  if (declared !== undefined) return declared;
  const creator = states.find(
    (state) => (state["existingBucketId"] ?? null) === null && state["adopted"] !== true,
  );
  if (creator !== undefined) return parameterValue(key, creator);
  return isAdopted ? unseen : undefined;
}

/** After a failed update, the state has the new settings, and the store may have any value for those that changed. */
function mayDiffer(state: Properties, key: RiskyField): boolean {
  const { __managedSettings: written, __uncertainSettings: uncertain, bucketMissing } = state;
  if (bucketMissing === true) return true;
  return written !== undefined && (!Array.isArray(uncertain) || uncertain.includes(key));
}

/** The value that a setting has through the parameters. */
function parameterValue(key: RiskyField, properties: Properties | undefined): unknown {
  if (isQuotaField(key)) return parameterLimit(key, properties) ?? unseen;
  if (key === "policy") return hiddenOrValue(properties, "parameters.bucketPolicy");
  return key === "emptyOnDelete" ? flagAt(properties, "parameters.emptyOnDelete") : undefined;
}

function flagAt(properties: Properties | undefined, path: string): unknown {
  const value = hiddenOrValue(properties, path);
  return isHidden(value) ? value : value === "true";
}

function weakensLock(previous: unknown, next: unknown): boolean {
  if (previous === undefined) return false;
  if (containsHidden([previous, next])) return true;
  const days = (lock: unknown): number => Number(hiddenOrValue(lock, "days") ?? 0);
  const isStrict = (lock: unknown): boolean => hiddenOrValue(lock, "mode") === "COMPLIANCE";
  return days(next) < days(previous) || (isStrict(previous) && !isStrict(next));
}

function mayBeTrue(value: unknown): boolean {
  return value === true || isHidden(value);
}
