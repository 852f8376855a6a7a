// A missing output is `undefined`, which is also how a program leaves a filter out. A lifecycle rule whose filter goes
// missing would expire every object, so each rule is compared with the one that the program last declared.
import type { Settings } from "../contracts/extension/settings";
import { CosiError } from "../util/errors";
import type { Logger } from "../util/logger";
import { quote } from "../util/quote";
import {
  containsUnknown,
  readList,
  readRecord,
  readString,
  readStringMap,
  sameValue,
  tryParseRecord,
} from "../util/values";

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

/** An empty string, an empty list and 0 exclude no object. */
interface Filter {
  readonly prefix: string;
  readonly tagKeys: readonly string[];
  readonly above: number;
  readonly below: number;
}

/** Leaves out the rules that a preview cannot compare. The update calls `diff` again with their values. */
export function rulesOfSettings(rules: Settings["lifecycleRules"], isSecret: boolean): FilteredRule[] {
  return (Array.isArray(rules) ? rules : []).flatMap((rule, index) => {
    const { id, enabled, prefix, tags, objectSizeGreaterThan: above, objectSizeLessThan: below } = rule;
    if (containsUnknown([id, enabled, prefix, tags, above, below])) return [];
    const periods = [rule.expirationDays, rule.noncurrentVersionExpirationDays];
    return {
      label: isSecret ? `settings.lifecycleRules[${index}]` : `lifecycle rule ${quote(readString(id))}`,
      id,
      expires: enabled !== false && periods.some((days) => typeof days === "number"),
      filter: {
        prefix: prefix ?? "",
        tagKeys: Object.keys(readStringMap(tags)),
        above: above ?? 0,
        below: below ?? 0,
      },
    };
  });
}

/**
 * The rules in `parameters` or `additionalConfig`. A claim's provider cannot tell whether its document is secret, so a
 * rule is named by its position.
 */
export function rulesOfParameters(parameters: unknown): FilteredRule[] {
  const document = tryParseRecord(readStringMap(parameters)["bucketLifecycle"]);
  return readList(document?.["Rules"])
    .map(readRecord)
    .map((rule, index) => {
      const filter = readRecord(rule["Filter"]);
      const member = (name: string) =>
        [rule, filter, readRecord(filter["And"])].map((part) => part[name]).find(Boolean);
      const tags = [member("Tag"), ...readList(member("Tags"))];
      const { Days: days, Date: date } = readRecord(rule["Expiration"]);
      return {
        label: `Rules[${index}] of bucketLifecycle`,
        id: readString(rule["ID"]),
        expires:
          rule["Status"] === "Enabled" &&
          (days ?? date ?? rule["NoncurrentVersionExpiration"] ?? null) !== null,
        filter: {
          prefix: readString(member("Prefix")),
          tagKeys: tags.map((tag) => readString(readRecord(tag)["Key"])).filter(Boolean),
          above: Number(member("ObjectSizeGreaterThan") ?? 0),
          below: Number(member("ObjectSizeLessThan") ?? 0),
        },
      };
    });
}

/**
 * Call from the `diff` of a bucket that is not replaced. Warns of an expiry that loses a part of its filter.
 *
 * @throws CosiError `DataProtected` if an expiry loses its whole filter.
 */
export function guardFilters(
  log: Logger,
  bucket: string,
  before: readonly FilteredRule[],
  after: readonly FilteredRule[],
): void {
  for (const rule of changedRules(after, before).filter(({ expires }) => expires)) {
    const earlier = changedRules(before, after).filter(({ id }) => id === rule.id);
    const lost = [...new Set(earlier.flatMap(({ filter }) => lostConditions(filter, rule.filter)))].join(
      ", ",
    );
    if (lost === "") continue;
    if (isEmpty(rule.filter)) {
      throw new CosiError(
        "DataProtected",
        `Every object of bucket ${bucket} would expire, because ${rule.label} has lost its filter (${lost}). ` +
          "Check whether an output or a configuration value is missing, and restore the filter. " +
          "If the change is deliberate or a revert, give the rule a new id.",
      );
    }
    log.warn(
      "bucket",
      bucket,
      `${rule.label} has lost a part of its filter (${lost}), so more objects can expire. ` +
        "If that is not intended, check whether an output or a configuration value is missing.",
    );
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
    before.above > 0 && after.above === 0 && "minimum size",
    before.below > 0 && after.below === 0 && "maximum size",
  ].filter((name) => name !== false);
}

function isEmpty({ prefix, tagKeys, above, below }: Filter): boolean {
  return prefix === "" && tagKeys.length === 0 && above === 0 && below === 0;
}
