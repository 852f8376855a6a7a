// The only reader of what lifecycle rules delete, for the providers, the drivers, `review` and the policy pack. Rook
// ignores the case of a document's keys, so code that reads the JSON itself can overlook a filter or an expiry.
// Source: Amazon S3 API, PutBucketLifecycleConfiguration.
import { hasRepeatedKey, isWithinDocumentLimits } from "../../util/json-text";
import {
  canonical,
  isRecord,
  readList,
  readRecord,
  readString,
  readStringMap,
  tryParseRecord,
} from "../../util/values";

/** A lifecycle rule, reduced to the objects that it deletes. */
export interface ExpiryRule {
  /** Empty for a rule of a document that has no `ID`. */
  readonly id: string;
  readonly isEnabled: boolean;
  readonly filter: ExpiryFilter;
  /** Empty if the rule is disabled or deletes nothing. */
  readonly expiries: readonly Expiry[];
  /** If false, the other members are only the likeliest reading, and must not decide that a change is safe. */
  readonly isCertain: boolean;
  /** The rule as it was written, which shows whether it has been edited. */
  readonly source: string;
}

export interface ExpiryFilter {
  readonly prefix: string;
  readonly tags: Readonly<Record<string, string>>;
  /** Objects are larger than this many bytes. -1 without a limit. */
  readonly above: number;
  /** Objects are smaller than this many bytes. `Infinity` without a limit. */
  readonly below: number;
}

export interface Expiry {
  /** `unknown` stands for a part of a rule that cannot be read, and that may delete any object. */
  readonly kind: "objects" | "date" | "versions" | "unknown";
  /** The age in days, or for `date` the time in milliseconds. */
  readonly after: number;
  /** How many old versions of each object stay. */
  readonly kept: number;
}

/** An expiry of a changed rule that can delete an object earlier than the previous rules did. */
export interface SoonerExpiry {
  readonly rule: ExpiryRule;
  readonly expiry: Expiry;
  /** The previous expiries of the same kind that applied to all of the rule's objects. */
  readonly previous: readonly Expiry[];
}

/** Compares two lists of rules. A rule that is unchanged or removed never counts, even if it cannot be read. */
export function soonerExpiries(before: readonly ExpiryRule[], after: readonly ExpiryRule[]): SoonerExpiry[] {
  const unchanged = new Set(before.map(({ source }) => source));
  return after
    .filter(({ source }) => !unchanged.has(source))
    .flatMap((rule) => {
      const wider = before.filter((old) => old.isCertain && isWithin(rule.filter, old.filter));
      return rule.expiries.flatMap((expiry) => {
        // Some tools write 0 days for "none", so such an expiry does not show that objects were deleted.
        const previous = wider.flatMap(({ expiries }) =>
          expiries.filter((old) => old.kind === expiry.kind && old.after > 0),
        );
        const isAsLate = previous.some((old) => old.after <= expiry.after && old.kept <= expiry.kept);
        return rule.isCertain && isAsLate ? [] : [{ rule, expiry, previous }];
      });
    });
}

/** True if every object that matches a filter also matches the wider one. */
function isWithin(filter: ExpiryFilter, wider: ExpiryFilter): boolean {
  return (
    filter.prefix.startsWith(wider.prefix) &&
    Object.entries(wider.tags).every(([key, value]) => filter.tags[key] === value) &&
    filter.above >= wider.above &&
    filter.below <= wider.below
  );
}

/** Reads a rule of `settings.lifecycleRules`. The caller handles secret and unknown values. */
export function readSettingsRule(given: unknown): ExpiryRule {
  const rule = readRecord(given);
  const isEnabled = rule["enabled"] !== false;
  const expiry = (kind: Expiry["kind"], days: unknown, kept?: unknown) =>
    isEnabled && typeof days === "number" ? [{ kind, after: days, kept: Number(kept ?? 0) }] : [];
  return {
    id: readString(rule["id"]),
    isEnabled,
    filter: filterOf(rule["prefix"], rule["tags"], rule["objectSizeGreaterThan"], rule["objectSizeLessThan"]),
    expiries: [
      ...expiry("objects", rule["expirationDays"]),
      ...expiry("versions", rule["noncurrentVersionExpirationDays"], rule["newerNoncurrentVersions"]),
    ],
    // A refresh sets this mark for a rule with conditions that the state does not show.
    isCertain: rule["hasOtherFields"] !== true,
    source: canonical(rule),
  };
}

function filterOf(prefix: unknown, tags: unknown, above: unknown, below: unknown): ExpiryFilter {
  return {
    prefix: readString(prefix),
    tags: readStringMap(tags),
    above: Number(above ?? -1),
    below: Number(below) || Infinity,
  };
}

export interface LifecycleDocument {
  /** If the document is ambiguous, the list ends with a rule that stands for its unreadable part. */
  readonly rules: readonly ExpiryRule[];
  /** It is not a JSON object with only a list of rules, or it repeats a key. */
  readonly isAmbiguous: boolean;
}

/** Reads the JSON of the S3 API, as in the parameter `bucketLifecycle`. An empty text has no rules. */
export function readLifecycleDocument(text: string): LifecycleDocument {
  if (text === "") return { rules: [], isAmbiguous: false };
  const document = isWithinDocumentLimits(text) ? tryParseRecord(text) : undefined;
  const [{ Rules: list }, others] = membersOf(document, ["Rules"]);
  const rules = readList(list).map(readRule);
  const ambiguous = (readable: readonly ExpiryRule[], source: string): LifecycleDocument => ({
    rules: [...readable, { ...readRule(null), source }],
    isAmbiguous: true,
  });
  if (!Array.isArray(list) || hasRepeatedKey(text))
    return ambiguous(
      rules.map((rule) => ({ ...rule, isCertain: false })),
      text,
    );
  return others === undefined ? { rules, isAmbiguous: false } : ambiguous(rules, canonical(others));
}

/** The members of a rule that delete no objects. */
const harmless = ["Transitions", "NoncurrentVersionTransitions", "AbortIncompleteMultipartUpload"] as const;
const ruleNames = [
  ...(["ID", "Status", "Prefix", "Filter", "Expiration", "NoncurrentVersionExpiration"] as const),
  ...harmless,
];
const conditionNames = ["Prefix", "ObjectSizeGreaterThan", "ObjectSizeLessThan"] as const;
const unknownExpiry: Expiry = { kind: "unknown", after: 0, kept: 0 };

function readRule(given: unknown): ExpiryRule {
  const [rule, others] = membersOf(given, ruleNames);
  const isEnabled = rule.Status === "Enabled";
  // With a second spelling of `Status`, the rule may be enabled after all.
  const isDisabled =
    rule.Status === "Disabled" && !Object.keys(readRecord(others)).some((key) => isSpelling(key, "Status"));
  const unreadable = others === undefined ? [] : [unknownExpiry];
  const expiries = isDisabled
    ? []
    : [...readExpiries(rule.Expiration, rule.NoncurrentVersionExpiration), ...unreadable];
  const { filter, isCertain } = readFilter(rule.Prefix, rule.Filter);
  return {
    id: readString(rule.ID),
    isEnabled,
    filter,
    expiries,
    isCertain: isEnabled && isCertain && !expiries.includes(unknownExpiry),
    source: canonical(given),
  };
}

function readExpiries(expiration: unknown, oldVersions: unknown): Expiry[] {
  const [{ Days, Date: date }, others] = membersOf(expiration, ["Days", "Date", "ExpiredObjectDeleteMarker"]);
  const [versions, more] = membersOf(oldVersions, ["NoncurrentDays", "NewerNoncurrentVersions"]);
  const expiry = (kind: Expiry["kind"], after: unknown, kept: unknown = 0): Expiry[] =>
    isCount(after) && isCount(kept) ? [{ kind, after, kept }] : [{ ...unknownExpiry, kind }, unknownExpiry];
  return [
    ...(Days === undefined ? [] : expiry("objects", Days)),
    ...(date === undefined ? [] : expiry("date", Date.parse(readString(date)))),
    ...(oldVersions === undefined
      ? []
      : expiry("versions", versions.NoncurrentDays, versions.NewerNoncurrentVersions)),
    ...((others ?? more) === undefined ? [] : [unknownExpiry]),
  ];
}

/** S3 takes one condition directly and several inside `And`. Older rules have a prefix outside the filter. */
function readFilter(oldPrefix: unknown, given: unknown): { filter: ExpiryFilter; isCertain: boolean } {
  const [single, others] = membersOf(given, [...conditionNames, "Tag", "And"]);
  const [and, more] = membersOf(single.And, [...conditionNames, "Tags"]);
  const [prefixes, aboves, belows] = [
    distinct(oldPrefix, single.Prefix, and.Prefix),
    distinct(single.ObjectSizeGreaterThan, and.ObjectSizeGreaterThan),
    distinct(single.ObjectSizeLessThan, and.ObjectSizeLessThan),
  ];
  const tags = [single.Tag, and.Tags].flat().map((tag) => membersOf(tag, ["Key", "Value"]));
  // Some stores return an empty tag for a rule that has none.
  const entries = tags.flatMap(([{ Key, Value }]) => (Key ? [[readString(Key), readString(Value)]] : []));
  const filter = filterOf(prefixes[0], Object.fromEntries(entries), aboves[0], belows[0]);
  const isCertain =
    (others ?? more) === undefined &&
    [prefixes, aboves, belows].every((values) => values.length <= 1) &&
    [...aboves, ...belows].every(isCount) &&
    tags.every(([, unknown]) => unknown === undefined) &&
    [...prefixes, ...tags.flatMap(([tag]) => Object.values(tag))].every((text) => typeof text === "string") &&
    entries.length === Object.keys(filter.tags).length;
  return { filter, isCertain };
}

function distinct(...values: unknown[]): unknown[] {
  return [...new Set(values.filter((value) => value !== undefined && value !== ""))];
}

function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value) && Number(value) >= 0;
}

/**
 * Reads the known members of an object in any case. `null` counts as absent. Of several spellings, the standard one
 * is read, or else the last.
 *
 * @returns Those members, and whatever is left: the other members, or a value that is not an object.
 */
function membersOf<Name extends string>(
  value: unknown,
  names: readonly Name[],
): [known: Partial<Record<Name, unknown>>, others: unknown] {
  if (!isRecord(value)) return [{}, value];
  const known: Partial<Record<Name, unknown>> = {};
  const others = new Map(Object.entries(value).filter(([, member]) => member !== null));
  for (const name of names) {
    const key = others.has(name) ? name : [...others.keys()].findLast((other) => isSpelling(other, name));
    if (key === undefined) continue;
    known[name] = others.get(key);
    others.delete(key);
  }
  return [known, others.size === 0 ? undefined : Object.fromEntries(others)];
}

function isSpelling(key: string, name: string): boolean {
  return key.toLowerCase() === name.toLowerCase();
}
