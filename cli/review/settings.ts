import { expiryFields } from "../../policy/resources/deletion";
import { toList } from "../../policy/resources/policy-document";
import type { Properties } from "../../policy/resources/properties";
import { isWiderPolicy } from "../../policy/resources/wider-policy";
import type { Settings } from "../../provider/contracts/extension/settings";
import { isRecord } from "../../provider/util/values";
import { moreAnonymousAccess } from "./anonymous";
import type { Category, Finding } from "./finding";
import { findPreviousOwners } from "./ownership";
import type { PlannedStep } from "./preview";
import { appliesSettings, dataId, describeStep, driverOf } from "./resources";
import { containsHidden, hiddenOrValue, isHidden, knownProperties, readable } from "./values";

/** A bucket setting whose change can put existing data at risk or widen access to it. */
interface RiskySetting {
  readonly key: keyof Settings;
  readonly category: Category;
  readonly what: (bucket: string) => string;
  /** The values are `undefined` if unset, and may be hidden. */
  readonly isRisky: (previous: unknown, next: unknown) => boolean;
}

const riskySettings: readonly RiskySetting[] = [
  {
    key: "lifecycleRules",
    category: "data-loss",
    what: (bucket) => `objects in ${bucket} may expire sooner`,
    isRisky: expiresSooner,
  },
  {
    key: "emptyOnDelete",
    category: "protection-lowered",
    what: (bucket) => `deleting ${bucket} will also delete its objects`,
    isRisky: (previous, next) => previous !== true && mayBeTrue(next),
  },
  {
    key: "versioning",
    category: "protection-lowered",
    what: (bucket) => `${bucket} will not keep overwritten or deleted objects`,
    // An undeclared setting may be enabled in the store.
    isRisky: (previous, next) =>
      next === undefined ? mayBeTrue(previous) : next !== true && previous !== false,
  },
  {
    key: "objectLock",
    category: "protection-lowered",
    what: (bucket) => `new objects in ${bucket} may get a weaker retention lock`,
    isRisky: weakensLock,
  },
  {
    key: "policy",
    category: "access-widening",
    what: (bucket) => `the policy of ${bucket} may allow more access`,
    isRisky: (previous, next) =>
      containsHidden([previous, next]) || isWiderPolicy(policyText(previous), policyText(next)),
  },
];

/** Reports risky changes to the `settings` of existing buckets, including adopted and renamed ones. */
export function settingsFindings(steps: readonly PlannedStep[]): Finding[] {
  const previousOwners = findPreviousOwners(steps);
  return steps.filter(appliesSettings).flatMap((step) => {
    const { op, after } = step;
    const owner = previousOwners(step).find((other) => op === "update" || other !== step)?.before;
    const isExisting = (after?.inputs["existingBucketId"] ?? null) !== null;
    if (owner === undefined && !isExisting) return [];
    const object = dataId({ before: owner ?? after, name: step.name });
    return riskySettings.flatMap(({ key, category, what, isRisky }): Finding[] => {
      const path = `settings.${key}`;
      const [previous, next] = [owner && knownProperties(owner), after?.inputs].map((state) =>
        hiddenOrValue(state, path),
      );
      // A new resource leaves the settings that it does not declare alone.
      if ((op !== "update" && next === undefined) || !isRisky(previous, next)) return [];
      if (key === "policy" && moreAnonymousAccess(step, steps) !== undefined) return [];
      const why = containsHidden([previous, next]) ? `the preview does not show ${path}` : `${path} changed`;
      return [
        {
          category,
          resource: describeStep(step),
          urn: step.urn,
          driver: driverOf(owner ?? after),
          object,
          what: what(`bucket ${object}`),
          why,
        },
      ];
    });
  });
}

/** True unless an old rule already expired the same objects at least as early as each new rule does. */
function expiresSooner(previous: unknown, next: unknown): boolean {
  if (containsHidden(next)) return true;
  const oldRules = enabledRules(previous).filter((rule) => !containsHidden(rule));
  const prefix = (rule: Properties): string => readable(rule["prefix"]) ?? "";
  return enabledRules(next).some((rule) =>
    expiryFields.some((field) => {
      const days = rule[field];
      const covers = (old: Properties): boolean =>
        prefix(rule).startsWith(prefix(old)) && Number(old[field] ?? Infinity) <= Number(days);
      return typeof days === "number" && !oldRules.some(covers);
    }),
  );
}

function enabledRules(rules: unknown): Properties[] {
  return toList(rules)
    .filter(isRecord)
    .filter((rule) => rule["enabled"] !== false);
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

/** `${bucket}` has the same value in both policies, unlike a policy variable. */
function policyText(policy: unknown): string {
  return (readable(policy) ?? "").replaceAll("${bucket}", "<bucket>");
}
