import assert from "node:assert/strict";
import fc from "fast-check";
import {
  readLifecycleDocument,
  readSettingsRule,
  soonerExpiries,
} from "../../../../provider/contracts/extension/expiry-rules";

const textOf = (...rules: unknown[]) => JSON.stringify({ Rules: rules });
const enabled = (fields: object) => ({ Status: "Enabled", Expiration: { Days: 7 }, ...fields });
const rulesIn = (text: string) => readLifecycleDocument(text).rules;
const read = (fields: object) => rulesIn(textOf(enabled(fields)))[0] ?? assert.fail("no rule");
const isSooner = (before: string, after: string) =>
  soonerExpiries(rulesIn(before), rulesIn(after)).length > 0;

const everything = { prefix: "", tags: {}, above: -1, below: Infinity };
const unknown = { kind: "unknown", after: 0, kept: 0 };
const tag = (Key: unknown, Value: unknown = "1") => ({ Key, Value });
const days = (Days: unknown) => ({ Expiration: { Days } });
const onDate = (Date: unknown) => ({ Expiration: { Date } });
const versions = (NoncurrentDays: unknown, NewerNoncurrentVersions?: unknown) => ({
  Expiration: undefined,
  NoncurrentVersionExpiration: { NoncurrentDays, NewerNoncurrentVersions },
});

describe("a rule of a lifecycle document", () => {
  const filters: [string, object, object][] = [
    ["no filter", {}, {}],
    ["a null filter", { Filter: null, Prefix: null }, {}],
    ["a prefix in the older form", { Prefix: "a/" }, { prefix: "a/" }],
    ["a prefix beside an empty one", { Prefix: "", Filter: { Prefix: "a/" } }, { prefix: "a/" }],
    ["the same prefix twice", { Prefix: "a/", Filter: { And: { Prefix: "a/" } } }, { prefix: "a/" }],
    ["a tag", { Filter: { Tag: tag("a") } }, { tags: { a: "1" } }],
    ["the empty tag of some stores", { Filter: { Tag: tag("", "") } }, {}],
    ["a minimum size of 0", { Filter: { ObjectSizeGreaterThan: 0 } }, { above: 0 }],
    ["a maximum size", { Filter: { ObjectSizeLessThan: 9 } }, { below: 9 }],
    ["a maximum size of 0, which counts as none", { Filter: { ObjectSizeLessThan: 0 } }, {}],
    [
      "all conditions",
      {
        Filter: {
          And: { Prefix: "a/", Tags: [tag("a"), tag("b")], ObjectSizeGreaterThan: 1, ObjectSizeLessThan: 9 },
        },
      },
      { prefix: "a/", tags: { a: "1", b: "1" }, above: 1, below: 9 },
    ],
  ];
  for (const [title, fields, expected] of filters) {
    it(`is read with ${title}`, () => {
      const { filter, isCertain } = read(fields);
      assert.deepEqual({ filter, isCertain }, { filter: { ...everything, ...expected }, isCertain: true });
    });
  }

  const harmless = {
    Transitions: [{}],
    NoncurrentVersionTransitions: [{}],
    AbortIncompleteMultipartUpload: {},
  };
  const expiries: [string, object, object[]][] = [
    ["days", days(0), [{ kind: "objects", after: 0, kept: 0 }]],
    ["a date", onDate("2030-01-01"), [{ kind: "date", after: Date.UTC(2030, 0, 1), kept: 0 }]],
    ["old versions", versions(3, 2), [{ kind: "versions", after: 3, kept: 2 }]],
    ["only delete markers", { Expiration: { ExpiredObjectDeleteMarker: true } }, []],
    ["only actions that delete no object", { ...harmless, Expiration: null }, []],
    ["a disabled expiry, whatever else it has", { Status: "Disabled", Expire: {} }, []],
    ["days as a text", days("7"), [{ ...unknown, kind: "objects" }, unknown]],
    ["an action of one store", { Expiration: undefined, DelMarkerExpiration: { Days: 9 } }, [unknown]],
  ];
  for (const [title, fields, expected] of expiries)
    it(`has the expiries of ${title}`, () => {
      assert.deepEqual(read(fields).expiries, expected);
    });

  const ambiguous: Record<string, object> = {
    "an unknown member": { Expire: {} },
    "an unknown member of its expiry": { Expiration: { Days: 7, ExpiredObjectAllVersions: true } },
    "an unknown member for old versions": { NoncurrentVersionExpiration: { NoncurrentDays: 7, All: true } },
    "an expiry that is not an object": { Expiration: 7 },
    "negative days": days(-1),
    "an invalid date": onDate("soon"),
    "no days for old versions": versions(undefined),
    "kept versions as a text": versions(7, "2"),
    "an invalid status": { Status: "enabled" },
    "a second status": { Status: "Disabled", status: "Enabled", Expire: {} },
    "a misspelt condition": { Filter: { Prefx: "a/" } },
    "a misspelt condition inside And": { Filter: { And: { Prefx: "a/" } } },
    "two spellings of its prefix": { Filter: { Prefix: "a/", prefix: "a/" } },
    "two prefixes": { Prefix: "a/", Filter: { Prefix: "b/" } },
    "a prefix that is not a text": { Filter: { Prefix: 1, Tag: tag("a") } },
    "a size that is not a number": { Filter: { ObjectSizeGreaterThan: 1, ObjectSizeLessThan: "9" } },
    "a tag with an unknown member": { Filter: { And: { Tags: [tag("a"), { Key: "b", Val: "1" }] } } },
    "a tag whose value is not a text": { Filter: { Tag: tag("a", 1) } },
    "two values for one tag": { Filter: { And: { Tags: [tag("a"), tag("a", "2")] } } },
  };
  for (const [title, fields] of Object.entries(ambiguous)) {
    it(`counts as sooner with ${title} if it is added or edited, but not if it stays or is removed`, () => {
      const [rule, other] = [enabled(fields), enabled({ ID: "all", ...versions(1), ...days(1) })];
      assert.equal(read(fields).isCertain, false);
      assert.equal(isSooner(textOf(other), textOf(other, rule)), true);
      assert.equal(isSooner(textOf(rule), textOf({ ...rule, ID: "edited" })), true);
      assert.equal(isSooner(textOf(rule), textOf(enabled({}))), true, "it proves nothing about another rule");
      assert.equal(isSooner(textOf(rule, other), textOf({ ...other, ...days(2) }, rule)), false);
      assert.equal(isSooner(textOf(rule, other), textOf(other)), false);
    });
  }

  it("prefers the standard spelling of a key, and otherwise the last one", () => {
    assert.equal(read({ Filter: { Prefix: "a/", prefix: "b/" } }).filter.prefix, "a/");
    assert.equal(read({ Filter: { PREFIX: "a/", prefix: "b/", Suffix: "c" } }).filter.prefix, "b/");
  });

  it("reads the same in any case of its keys", async () => {
    const And = { Prefix: "Tmp/", Tags: [tag("Kind")], ObjectSizeGreaterThan: 1, ObjectSizeLessThan: 9 };
    const text = textOf(enabled({ ID: "Tmp", Filter: { And }, ...versions(3, 2), ...days(7) }));
    const meaning = (document: string) => rulesIn(document).map((rule) => ({ ...rule, source: "" }));
    assert.deepEqual(
      meaning(text).map(({ id, isEnabled, isCertain }) => [id, isEnabled, isCertain]),
      [["Tmp", true, true]],
    );
    await fc.assert(
      fc.property(fc.iterator(fc.boolean()), (flips) => {
        const flip = (letter: string) => (flips.next().value ? letter.toUpperCase() : letter.toLowerCase());
        assert.deepEqual(
          meaning(text.replaceAll(/"\w+":/g, (key) => key.replaceAll(/\w/g, flip))),
          meaning(text),
        );
      }),
      { seed: 1, numRuns: 20 },
    );
  });
});

describe("a lifecycle document", () => {
  const rule = JSON.stringify(enabled({}));

  it("has no rules if it is empty", () => {
    for (const text of ["", textOf()])
      assert.deepEqual(readLifecycleDocument(text), { rules: [], isAmbiguous: false });
  });

  const unreadable: Record<string, string> = {
    "is not JSON": "{",
    "has no list of rules": '{"Rules":{}}',
    "is nested too deeply": `{"Rules":[${"[".repeat(300)}${"]".repeat(300)}]}`,
    "has a second list": `{"Rules":[${rule}],"rules":[{}]}`,
    "repeats a key": `{"Rules":[${rule.replace('"Days":7', '"Days":1,"Days":7')}]}`,
  };
  for (const [title, text] of Object.entries(unreadable)) {
    it(`counts as sooner if it ${title}, unless it is unchanged or corrected`, () => {
      assert.equal(readLifecycleDocument(text).isAmbiguous, true);
      assert.equal(isSooner(textOf(enabled({})), text), true);
      assert.equal(isSooner("[]", text), true);
      assert.deepEqual([isSooner(text, text), isSooner(text, "")], [false, false]);
    });
  }

  it("still compares its rules beside an unknown key, but not beside a repeated one", () => {
    const later = rule.replace("7", "8");
    assert.equal(isSooner(`{"Rules":[${rule}],"Other":1}`, `{"Rules":[${later}],"Other":1}`), false);
    assert.equal(isSooner(unreadable["repeats a key"] ?? "", `{"Rules":[${rule}]}`), false);
    assert.equal(isSooner(unreadable["repeats a key"] ?? "", `{"Rules":[${later}]}`), true);
  });

  it("counts as sooner with an entry that is not an object", () => {
    for (const entry of [null, 1, []]) assert.equal(isSooner("", textOf(entry)), true);
  });
});

describe("the comparison of lifecycle rules", () => {
  const filter = (And: object) => ({ Filter: { And } });
  /** The second of each pair deletes objects that the first kept. */
  const pairs: Record<string, [later: object, sooner: object]> = {
    "fewer days": [days(8), days(7)],
    "an earlier date": [onDate("2031-01-01"), onDate("2030-01-01")],
    "fewer days for old versions": [versions(8), versions(7)],
    "fewer kept versions": [versions(7, 2), versions(7, 1)],
    "a second kind of expiry": [days(7), { ...versions(90), ...days(7) }],
    "a shorter prefix": [filter({ Prefix: "a/b/" }), filter({ Prefix: "a/" })],
    "fewer tags": [filter({ Tags: [tag("a"), tag("b")] }), filter({ Tags: [tag("a")] })],
    "a lower minimum size": [filter({ ObjectSizeGreaterThan: 0 }), {}],
    "a higher maximum size": [filter({ ObjectSizeLessThan: 8 }), filter({ ObjectSizeLessThan: 9 })],
    "an enabled rule": [{ Status: "Disabled" }, {}],
  };
  for (const [title, [later, sooner]] of Object.entries(pairs)) {
    it(`reports ${title}, but neither its revert nor a new ID`, () => {
      const [before, after] = [textOf(enabled(later)), textOf(enabled(sooner))];
      const renamed = textOf(enabled({ ...later, ID: "new" }));
      assert.deepEqual(
        [isSooner(before, after), isSooner(after, before), isSooner(before, renamed)],
        [true, false, false],
      );
    });
  }

  it("takes a previous expiry of 0 days for none", () => {
    const markers = textOf(enabled({ Expiration: { Days: 0, ExpiredObjectDeleteMarker: true } }));
    assert.deepEqual(
      [isSooner(markers, textOf(enabled(days(1)))), isSooner(markers, markers)],
      [true, false],
    );
  });

  it("reports another value of a tag, and a date instead of days", () => {
    const tagged = (value: string) => textOf(enabled({ Filter: { Tag: tag("a", value) } }));
    assert.equal(isSooner(tagged("1"), tagged("2")), true);
    assert.equal(isSooner(textOf(enabled({})), textOf(enabled(onDate("2100-01-01")))), true);
  });

  it("needs only one previous rule that expired the objects as early, and returns those that did not", () => {
    const before = [read(days(30)), read(days(7)), read({ ...days(1), Prefix: "a/" })];
    assert.deepEqual(soonerExpiries(before, [read(days(8))]), []);
    const [sooner] = soonerExpiries(before, [read(days(6))]);
    assert.deepEqual([sooner?.expiry.after, sooner?.previous.map(({ after }) => after)], [6, [30, 7]]);
  });
});

describe("a rule of settings.lifecycleRules", () => {
  const meaning = (rule: object) => ({ ...rule, source: "" });

  it("reads as the document's rule that it becomes", () => {
    const conditions = { prefix: "a/", tags: { a: "1" }, objectSizeGreaterThan: 1, objectSizeLessThan: 9 };
    const periods = { expirationDays: 7, noncurrentVersionExpirationDays: 3, newerNoncurrentVersions: 2 };
    const And = { Prefix: "a/", Tags: [tag("a")], ObjectSizeGreaterThan: 1, ObjectSizeLessThan: 9 };
    assert.deepEqual(
      meaning(readSettingsRule({ id: "tmp", ...conditions, ...periods })),
      meaning(read({ ID: "tmp", Filter: { And }, ...versions(3, 2), ...days(7) })),
    );
    assert.deepEqual(meaning(readSettingsRule({ id: "", expirationDays: 7 })), meaning(read({})));
  });

  it("expires nothing if it is disabled", () => {
    const { isEnabled, expiries } = readSettingsRule({ enabled: false, expirationDays: 7 });
    assert.deepEqual([isEnabled, expiries], [false, []]);
  });

  it("is uncertain if a refresh found conditions that it cannot express", () => {
    assert.equal(readSettingsRule({ expirationDays: 7, hasOtherFields: true }).isCertain, false);
  });
});
