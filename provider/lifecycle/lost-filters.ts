// A missing configuration value, or `undefined` inside an output, looks like a filter that the program leaves out. The
// rule would then expire more objects, so each rule is compared with the one that the program last declared.
import {
  readLifecycleDocument,
  readSettingsRule,
  type ExpiryRule,
} from "../contracts/extension/expiry-rules";
import type { Settings } from "../contracts/extension/settings";
import { CosiError, step } from "../util/errors";
import { quote } from "../util/quote";
import { containsUnknown, readStringMap, sameValue } from "../util/values";

/** A rule of `settings.lifecycleRules` or of `bucketLifecycle`. */
export interface FilteredRule {
  /** Names the rule in a message, without a secret value. */
  readonly label: string;
  /** Empty for a rule of `bucketLifecycle` that has no `ID`. */
  readonly id: string;
  /** The rule is enabled, and deletes objects or their versions. */
  readonly expires: boolean;
  readonly filter: Filter;
}

/** The conditions that a rule has. */
interface Filter {
  readonly prefix: string;
  readonly tagKeys: readonly string[];
  readonly hasMinimum: boolean;
  readonly hasMaximum: boolean;
}

/** Leaves out the rules that a preview cannot compare. The update calls `diff` again with their values. */
export function rulesOfSettings(rules: Settings["lifecycleRules"], isSecret: boolean): FilteredRule[] {
  return (Array.isArray(rules) ? rules : []).flatMap((rule, index) => {
    const { id, enabled, prefix, tags, objectSizeGreaterThan: above, objectSizeLessThan: below } = rule;
    if (containsUnknown([id, enabled, prefix, tags, above, below])) return [];
    const read = readSettingsRule(rule);
    const label = isSecret ? `settings.lifecycleRules[${index}]` : `lifecycle rule ${quote(read.id)}`;
    return filteredRule(read, label);
  });
}

/**
 * The rules in `parameters` or `additionalConfig`. A claim's provider cannot tell whether its document is secret, so a
 * rule is named by its position.
 */
export function rulesOfParameters(parameters: unknown): FilteredRule[] {
  const { rules } = readLifecycleDocument(readStringMap(parameters)["bucketLifecycle"] ?? "");
  return rules.map((rule, index) => filteredRule(rule, `Rules[${index}] of bucketLifecycle`));
}

/** Takes the likeliest reading of an ambiguous rule, so a part that cannot be read causes no stop by itself. */
function filteredRule({ id, isEnabled, expiries, filter }: ExpiryRule, label: string): FilteredRule {
  return {
    label,
    id,
    expires: isEnabled && expiries.some(({ kind }) => kind !== "unknown"),
    filter: {
      prefix: filter.prefix,
      tagKeys: Object.keys(filter.tags),
      hasMinimum: filter.above > 0,
      hasMaximum: filter.below < Infinity,
    },
  };
}

/**
 * Call from the `diff` of a bucket that is not replaced.
 *
 * @throws CosiError `DataProtected` if an expiry loses any part of its filter.
 */
export function guardFilters(
  bucket: string,
  before: readonly FilteredRule[],
  after: readonly FilteredRule[],
): void {
  for (const rule of changedRules(after, before).filter(({ expires }) => expires)) {
    const earlier = changedRules(before, after).filter(({ id }) => id === rule.id);
    const lost = new Set(earlier.flatMap(({ filter }) => lostConditions(filter, rule.filter)));
    if (lost.size === 0) continue;
    const [objects, part] = isEmpty(rule.filter) ? ["Every object", ""] : ["More objects", "a part of "];
    throw new CosiError("DataProtected", [
      `${objects} of bucket ${bucket} would expire, because ${rule.label} has lost ${part}its filter ` +
        `(${[...lost].join(", ")}). Check whether an output or a configuration value is missing, and restore the filter.`,
      step("If the change is deliberate or a revert, give the rule a new id.", { do: "renameRule" }),
    ]);
  }
}

/** Several rules can lack an ID. Leaving out the unchanged ones keeps an added rule from counting as an edit of them. */
function changedRules(rules: readonly FilteredRule[], others: readonly FilteredRule[]): FilteredRule[] {
  const count = (list: readonly FilteredRule[], rule: FilteredRule) =>
    list.filter((each) => sameValue({ ...each, label: rule.label }, rule)).length;
  return rules.filter((rule) => count(rules, rule) > count(others, rule));
}

function lostConditions(before: Filter, after: Filter): string[] {
  return [
    before.prefix !== after.prefix && before.prefix.startsWith(after.prefix) && "prefix",
    before.tagKeys.some((key) => !after.tagKeys.includes(key)) && "tags",
    before.hasMinimum && !after.hasMinimum && "minimum size",
    before.hasMaximum && !after.hasMaximum && "maximum size",
  ].filter((name) => name !== false);
}

function isEmpty({ prefix, tagKeys, hasMinimum, hasMaximum }: Filter): boolean {
  return prefix === "" && tagKeys.length === 0 && !hasMinimum && !hasMaximum;
}
