// Compares the lifecycle rules of a bucket's `settings`.
import { expiryFields } from "../../policy/resources/deletion";
import type { Properties } from "../../policy/resources/properties";
import { isRecord, toList } from "../../provider/util/values";
import { containsHidden, readable } from "./values";

/** Describes each new expiry, such as `expiry 90 → 9 days`, unless an old rule expired the same objects as early. */
export function soonerExpiries(previous: unknown, next: unknown): string[] {
  // A refresh sets `hasOtherFields` for a rule with conditions that the state does not show.
  const oldRules = enabledRules(previous).filter(
    (rule) => !containsHidden(rule) && rule["hasOtherFields"] !== true,
  );
  return enabledRules(next).flatMap((rule) =>
    expiryFields.flatMap((field) => {
      const days = rule[field];
      if (typeof days !== "number") return [];
      const isCurrent = field === "expirationDays";
      const wider = oldRules.filter((old) => isWithin(rule, old) && typeof old[field] === "number");
      const asEarly = wider.filter((old) => Number(old[field]) <= days);
      if (asEarly.some((old) => isCurrent || keptVersions(old) <= keptVersions(rule))) return [];
      const { prefix } = filterOf(rule);
      const scope = prefix === "" ? "" : ` below ${prefix}`;
      if (asEarly.length > 0)
        return [
          `old versions kept${scope} ${Math.min(...asEarly.map(keptVersions))} → ${keptVersions(rule)}`,
        ];
      // Without a wider rule, some of the objects did not expire.
      const before = wider.length === 0 ? "none" : Math.min(...wider.map((old) => Number(old[field])));
      return [`expiry${isCurrent ? "" : " of old versions"}${scope} ${before} → ${daysText(days)}`];
    }),
  );
}

export function daysText(days: number): string {
  return `${days} ${days === 1 ? "day" : "days"}`;
}

function keptVersions(rule: Properties): number {
  return Number(rule["newerNoncurrentVersions"] ?? 0);
}

/** True if every object that matches a rule also matches the wider one. */
function isWithin(rule: Properties, wider: Properties): boolean {
  const [inner, outer] = [filterOf(rule), filterOf(wider)];
  return (
    inner.prefix.startsWith(outer.prefix) &&
    Object.entries(outer.tags).every(([key, value]) => inner.tags[key] === value) &&
    inner.above >= outer.above &&
    inner.below <= outer.below
  );
}

function filterOf({ prefix, tags, objectSizeGreaterThan, objectSizeLessThan }: Properties) {
  return {
    prefix: readable(prefix) ?? "",
    tags: isRecord(tags) ? tags : {},
    above: Number(objectSizeGreaterThan ?? -1),
    below: Number(objectSizeLessThan ?? Infinity),
  };
}

function enabledRules(rules: unknown): Properties[] {
  return toList(rules)
    .filter(isRecord)
    .filter((rule) => rule["enabled"] !== false);
}
