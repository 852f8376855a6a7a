import assert from "node:assert/strict";
import type { Settings } from "../../../provider/contracts/extension/settings";
import {
  guardFilters,
  rulesOfParameters,
  rulesOfSettings,
  type FilteredRule,
} from "../../../provider/lifecycle/lost-filters";
import { CosiError } from "../../../provider/util/errors";
import { unknownValue } from "../../../provider/util/values";

/** The error of a change, if any. */
function outputOf(before: FilteredRule[], after: FilteredRule[]): string {
  try {
    guardFilters("photos", before, after);
  } catch (error) {
    assert.ok(error instanceof CosiError);
    return error.message;
  }
  return "";
}

const passes = /^$/;
const rejects = (lost: string) =>
  new RegExp(`^\\[DataProtected\\] Every object .*lost its filter \\(${lost}\\)`);
const rejectsPart = (lost: string) =>
  new RegExp(`^\\[DataProtected\\] More objects .*lost a part of its filter \\(${lost}\\)`);

describe("a changed rule of settings.lifecycleRules", () => {
  const rules = (fields: object, isSecret = false) =>
    rulesOfSettings([{ id: "tmp", expirationDays: 7, ...fields }], isSecret);
  const prefix = { prefix: "tmp/" };
  const tags = { tags: { kind: "log" } };
  const above = { objectSizeGreaterThan: 10 };
  const below = { objectSizeLessThan: 99 };
  const all = { ...prefix, ...tags, ...above, ...below };
  const rows: [string, before: object, after: object, RegExp][] = [
    ["loses its prefix", prefix, {}, rejects("prefix")],
    ["gets an empty prefix", prefix, { prefix: "" }, rejects("prefix")],
    ["loses its tags", tags, {}, rejects("tags")],
    ["loses its minimum size", above, {}, rejects("minimum size")],
    ["loses its maximum size", below, {}, rejects("maximum size")],
    ["loses every condition", all, {}, rejects("prefix, tags, minimum size, maximum size")],
    ["keeps only its prefix", all, prefix, rejectsPart("tags, minimum size, maximum size")],
    ["keeps only its tags", all, tags, rejectsPart("prefix, minimum size, maximum size")],
    ["keeps only its minimum size", all, above, rejectsPart("prefix, tags, maximum size")],
    ["keeps only its maximum size", all, below, rejectsPart("prefix, tags, minimum size")],
    ["gets a shorter prefix", { prefix: "tmp/a/" }, prefix, rejectsPart("prefix")],
    ["loses one of two tags", { tags: { kind: "log", team: "a" } }, tags, rejectsPart("tags")],
    ["gets another prefix", prefix, { prefix: "logs/" }, passes],
    ["gains a filter", {}, all, passes],
    ["gets a new id", prefix, { id: "all" }, passes],
    ["is disabled", prefix, { enabled: false }, passes],
    ["is enabled without its prefix", { ...prefix, enabled: false }, { enabled: true }, rejects("prefix")],
    ["no longer expires anything", prefix, { expirationDays: undefined }, passes],
    [
      "expires all old versions",
      prefix,
      { expirationDays: undefined, noncurrentVersionExpirationDays: 1 },
      rejects("prefix"),
    ],
    ["has a prefix that the preview does not know", all, { prefix: unknownValue }, passes],
  ];
  for (const [title, before, after, expected] of rows) {
    it(`${expected === passes ? "passes" : "is rejected"} if it ${title}`, () => {
      assert.match(outputOf(rules(before), rules(after)), expected);
    });
  }

  it("is named by its id, or by its position if the settings are secret", () => {
    assert.match(outputOf(rules(prefix), rules({})), /because lifecycle rule "tmp" has/);
    assert.match(outputOf(rules(prefix), rules({}, true)), /because settings\.lifecycleRules\[0\] has/);
  });

  it("is not compared if the list is absent or unknown", () => {
    for (const list of [undefined, unknownValue])
      assert.deepEqual(rulesOfSettings(list as Settings["lifecycleRules"], false), []);
  });
});

describe("a changed rule of bucketLifecycle", () => {
  const rules = (...list: object[]) =>
    rulesOfParameters({
      bucketLifecycle: JSON.stringify({
        Rules: list.map((fields) => ({ Status: "Enabled", Expiration: { Days: 7 }, ...fields })),
      }),
    });
  const prefix = { Filter: { Prefix: "tmp/" } };
  const [tag, otherTag] = [
    { Key: "kind", Value: "log" },
    { Key: "team", Value: "a" },
  ];
  const sizes = { ObjectSizeGreaterThan: 10, ObjectSizeLessThan: 99 };
  const rows: [string, before: object[], after: object[], RegExp][] = [
    ["loses its prefix", [prefix], [{ Filter: {} }], rejects("prefix")],
    ["loses a prefix in lower case", [{ Filter: { prefix: "tmp/" } }], [{ Filter: {} }], rejects("prefix")],
    [
      "loses its prefix, and has its days in lower case",
      [prefix],
      [{ Expiration: { days: 1 } }],
      rejects("prefix"),
    ],
    ["gets its prefix in lower case", [prefix], [{ Filter: { prefix: "tmp/" } }], passes],
    [
      "gets a second spelling of its prefix",
      [prefix],
      [{ Filter: { prefix: "tmp/", PREFIX: "tmp/" } }],
      passes,
    ],
    [
      "gains a member that cannot be read",
      [prefix],
      [{ ...prefix, DelMarkerExpiration: { Days: 1 } }],
      passes,
    ],
    [
      "loses its prefix, and has no action that can be read",
      [prefix],
      [{ Expiration: undefined, Expire: {} }],
      passes,
    ],
    ["loses its prefix beside a member that cannot be read", [prefix], [{ Expire: {} }], rejects("prefix")],
    ["loses its prefix, and has no valid status", [prefix], [{ Status: "enabled" }], passes],
    ["loses a prefix in the older form", [{ Prefix: "tmp/" }], [{}], rejects("prefix")],
    ["moves its prefix into the filter", [{ Prefix: "tmp/" }], [{ Prefix: "", ...prefix }], passes],
    ["loses its tag", [{ Filter: { Tag: tag } }], [{}], rejects("tags")],
    ["loses its sizes", [{ Filter: { And: sizes } }], [{}], rejects("minimum size, maximum size")],
    [
      "loses one of two tags",
      [{ Filter: { And: { Tags: [tag, otherTag] } } }],
      [{ Filter: { Tag: tag } }],
      rejectsPart("tags"),
    ],
    ["expires everything on a date", [prefix], [{ Expiration: { Date: "2030-01-01" } }], rejects("prefix")],
    [
      "expires all old versions",
      [prefix],
      [{ Expiration: undefined, NoncurrentVersionExpiration: { NoncurrentDays: 1 } }],
      rejects("prefix"),
    ],
    ["only removes delete markers", [prefix], [{ Expiration: { ExpiredObjectDeleteMarker: true } }], passes],
    ["is disabled", [prefix], [{ Status: "Disabled" }], passes],
    ["gets a new ID", [{ ID: "tmp", ...prefix }], [{ ID: "all" }], passes],
    ["is added before an unchanged rule, and neither has an ID", [prefix], [{}, prefix], passes],
    ["is removed beside an unchanged rule, and neither has an ID", [prefix, {}], [{}], passes],
    ["becomes equal to another rule, and neither has an ID", [prefix, {}], [{}, {}], rejects("prefix")],
  ];
  for (const [title, before, after, expected] of rows) {
    it(`${expected === passes ? "passes" : "is rejected"} if it ${title}`, () => {
      assert.match(outputOf(rules(...before), rules(...after)), expected);
    });
  }

  it("is named by its position", () => {
    const first = { ID: "first", ...prefix };
    assert.match(
      outputOf(rules(first, prefix), rules(first, {})),
      /because Rules\[1\] of bucketLifecycle has/,
    );
  });

  it("is not compared if the document is absent or unknown", () => {
    for (const parameters of [undefined, {}, { bucketLifecycle: unknownValue }]) {
      assert.match(outputOf(rules(prefix), rulesOfParameters(parameters)), passes);
      assert.match(outputOf(rulesOfParameters(parameters), rules({})), passes);
    }
  });
});
