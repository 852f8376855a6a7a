import assert from "node:assert/strict";
import type { DriverReference } from "../../../provider/driver/reference";
import type { RevokeFacts } from "../../../provider/keys/decision";
import {
  failsForHolders,
  fateOfBuckets,
  limitsOf,
  outlastsRollout,
  restartScopeOf,
  secretsOf,
  situationFacts,
  type Entry,
  type Situation,
} from "../../../provider/keys/situation";
import type { RotationSchedule } from "../../../provider/keys/waiting-key";
import { entry, hour, iso, key, ownKey, rotatedAt, waitingKey } from "./support/situations";

const old = entry("old");
const replacedBy = (
  successor: Partial<Entry>,
  account: Partial<Entry> = {},
  fields: Partial<Situation> = {},
) => ownKey("delete", entry("old", account), entry("new", successor), fields);

describe("the cause of a revoke [DATA-015] [DATA-016]", () => {
  const driver = (seed: string) => ({
    driver: {
      reference: { seed } as DriverReference,
      differsFrom: (other: DriverReference) => other.seed !== seed,
    },
  });
  const trigger = (value: number) => ({ rotation: { trigger: value } });
  const buckets = (...additional: string[]) => ({ buckets: ["photos", ...additional] });
  const leaked = key("older", { cause: "trigger" });
  const rows: [string, Situation, RevokeFacts["cause"]][] = [
    ["no successor", ownKey("delete", old, undefined), "removal"],
    ["a delete before the replacement", ownKey("delete", old, undefined, { isDeclared: true }), "removal"],
    ["--replace", ownKey("delete", old, undefined, { isDeclared: true, isForced: true }), "reissue"],
    ["a successor on the same terms", replacedBy({}), "routine"],
    ["an added trigger", replacedBy(trigger(1)), "trigger"],
    ["a changed trigger", replacedBy(trigger(2), trigger(1)), "trigger"],
    ["an unchanged trigger", replacedBy(trigger(1), trigger(1)), "routine"],
    ["a removed trigger", replacedBy({}, trigger(1)), "routine"],
    [
      "a failed update's entry, if the replaced entry's trigger changed",
      replacedBy(trigger(2), trigger(2), { replaced: { account: entry("first", trigger(1)) } }),
      "trigger",
    ],
    ["another Driver", replacedBy(driver("b"), driver("a")), "move"],
    ["the same Driver", replacedBy(driver("a"), driver("a")), "routine"],
    ["another bucket and a trigger", replacedBy({ buckets: ["videos"], ...trigger(1) }), "move"],
    ["an added bucket", replacedBy(buckets("a")), "routine"],
    ["a removed bucket", replacedBy({}, buckets("a")), "routine"],
    ["a swapped bucket in a retry", replacedBy(buckets("b"), buckets("a")), "move"],
    [
      "an edited list of buckets",
      replacedBy(buckets("b"), buckets("a"), { replaced: { account: old } }),
      "routine",
    ],
    [
      "a replaced additional bucket",
      replacedBy({}, {}, { replaced: { account: old, losesBucket: true } }),
      "move",
    ],
    [
      "another entry's replaced bucket",
      replacedBy({}, {}, { replaced: { account: entry("first"), losesBucket: true } }),
      "routine",
    ],
    ["the successor's listing", replacedBy({ waitingKeys: [key("old", { cause: "trigger" })] }), "trigger"],
    ["a listing without a cause", replacedBy({ waitingKeys: [key("old")], ...trigger(1) }), "routine"],
    ["a leaked waiting key in an update", waitingKey(leaked), "trigger"],
    [
      "a leaked waiting key in a routine rotation",
      ownKey("create", old, entry("new"), { key: leaked }),
      "trigger",
    ],
    [
      "a routine waiting key when the trigger changes",
      ownKey("create", old, entry("new", trigger(1)), { key: key("older", { cause: "routine" }) }),
      "trigger",
    ],
    [
      "a key of a later state, whose trigger the older state lacks",
      ownKey("create", old, entry("new", trigger(1)), { key: key("newer", { isFromLaterState: true }) }),
      "routine",
    ],
  ];
  for (const [title, situation, cause] of rows) {
    it(`is ${cause} for ${title}`, () => {
      assert.equal(situationFacts(situation, rotatedAt).cause, cause);
    });
  }
});

describe("the listing, overlap and replacement of a key [DATA-015]", () => {
  const overlap = (overlapHours: number) => ({ rotation: { overlapHours } });
  const pending = { credentials: undefined };
  const rows: [string, Situation, string][] = [
    ["a create", ownKey("create", old, entry("new", pending)), "listed"],
    ["a create with an overlap", ownKey("create", old, entry("new", overlap(2))), "listed running"],
    ["a delete of an unlisted key", replacedBy({ waitingKeys: [key("older")] }), ""],
    ["a delete of a listed key", replacedBy({ waitingKeys: [key("old")] }), "listed"],
    ["a delete after a failed grant", replacedBy(pending), "notGranted"],
    ["a delete with overlapHours 0", replacedBy(overlap(0)), ""],
    [
      "a delete whose listing has an earlier start",
      replacedBy({ ...overlap(2), waitingKeys: [key("old", { since: iso(rotatedAt - hour) })] }),
      "listed",
    ],
    ["a removal with an overlap", ownKey("delete", entry("old", overlap(2)), undefined), ""],
    ["an update in the overlap", waitingKey(key("old"), overlap(2)), "listed running"],
    ["an update at the end of the overlap", waitingKey(key("old"), overlap(1)), "listed"],
    ["an update in the stored overlap", waitingKey(key("old", { overlapHours: 2 })), "listed running"],
    [
      "an update with overlapHours 0",
      waitingKey(key("old", { overlapHours: 2 }), overlap(0)),
      "listed cancelled",
    ],
  ];
  for (const [title, situation, expected] of rows) {
    it(`are "${expected}" after an hour in ${title}`, () => {
      const facts = situationFacts(situation, rotatedAt + hour);
      const found = [facts.listed === true && "listed", facts.overlap, facts.replacement];
      assert.equal(found.filter(Boolean).join(" "), expected);
    });
  }
});

describe("the limits of the wait for Pods", () => {
  const rows: [RotationSchedule | undefined, string | undefined, number, "wait" | "stop" | "force"][] = [
    [undefined, undefined, 299_999, "wait"],
    [undefined, "", 300_000, "stop"],
    [{ waitSeconds: 10 }, undefined, 9999, "wait"],
    [{ waitSeconds: 10 }, undefined, 10_000, "stop"],
    [{ waitSeconds: 0 }, undefined, -1, "stop"],
    [{ waitSeconds: 10 }, "20", 10_000, "wait"],
    [{ waitSeconds: 10 }, "0", 0, "force"],
  ];
  for (const [rotation, variable, waited, expected] of rows) {
    it(`${expected} after ${waited} ms with waitSeconds ${rotation?.waitSeconds} and the variable ${JSON.stringify(variable)}`, () => {
      const { mayWait, forced } = limitsOf(rotation, waited, variable);
      assert.deepEqual([mayWait, forced], [expected === "wait", expected === "force"]);
    });
  }

  it("include whenInUse", () => {
    assert.equal(limitsOf({ whenInUse: "revoke" }, 0).whenInUse, "revoke");
  });

  it("reject a variable that is no whole number", () => {
    for (const value of ["-1", "1.5", "5m"])
      assert.throws(() => limitsOf(undefined, 0, value), { errorCode: "InvalidArgument" });
  });
});

describe("the Secrets from which Pods may have read a key", () => {
  const secret = (name: string) => ({ namespace: "shop", name });
  const having = (name: string) => ({ secrets: [secret(name)] });
  const renamed = { ...secret("declared"), formerName: "former" };
  const removedSecrets = [secret("deleted")];
  const rows: [string, Situation, string][] = [
    ["an access without a Secret", replacedBy({}), ""],
    [
      "a renamed Secret",
      replacedBy(having("next"), having("own"), { declaredSecret: renamed, removedSecrets }),
      "shop/declared shop/next shop/former shop/own",
    ],
    [
      "a Secret in a new namespace",
      replacedBy({}, {}, { declaredSecret: { ...renamed, formerNamespace: "lab" } }),
      "shop/declared lab/former",
    ],
    [
      "a removal",
      ownKey("delete", entry("old", having("own")), undefined, { removedSecrets }),
      "shop/deleted shop/own",
    ],
    [
      "a listed key",
      replacedBy({ ...having("next"), waitingKeys: [key("old", having("stored"))] }),
      "shop/next shop/stored",
    ],
    ["a waiting key whose cluster is unknown", waitingKey(key("old", having("stored"))), ""],
  ];
  for (const [title, situation, expected] of rows) {
    it(`are "${expected}" for ${title}`, () => {
      const paths = secretsOf(situation).map(({ namespace, name }) => `${namespace}/${name}`);
      assert.equal(paths.join(" "), expected);
    });
  }
});

describe("what the cause of a replacement means for the Pods of an app component [DATA-015]", () => {
  const declaredSecret = { namespace: "shop", name: "creds" };
  /** An entry with a mode, whose keys have the modes in their names. */
  const withMode = (mode: string, fields: Partial<Entry> = {}) =>
    entry(mode, {
      rights: {
        of: ({ name }) => ({ parameters: { mode: name.slice(0, 2) } }),
        lackSomeOf: ({ parameters }) => mode === "ro" && parameters?.["mode"] === "rw",
      },
      ...fields,
    });
  const change = (from: Entry, to: Entry, more: Partial<Situation> = {}) =>
    ownKey("delete", from, to, { declaredSecret, ...more });
  const ofWaiting = (waiting: ReturnType<typeof key>, from: string, to: Entry) =>
    change(withMode(from, { waitingKeys: [waiting] }), to, { key: waiting });
  const [rw, ro] = [withMode("rw"), withMode("ro")];
  const leak = { rotation: { trigger: 1 } };
  const leaked = key("rw-older", { cause: "trigger" });
  const rows: [string, Situation, string][] = [
    ["more rights", change(ro, rw), "routine avoidsDowntime"],
    ["fewer rights", change(rw, ro), "narrowing fails"],
    [
      "fewer rights with restartWorkloads: true",
      change(rw, ro, { declaredSecret: { ...declaredSecret, restartWorkloads: true } }),
      "narrowing fails",
    ],
    [
      "fewer rights with restartWorkloads: false",
      change(rw, ro, { declaredSecret: { ...declaredSecret, restartWorkloads: false } }),
      "routine avoidsDowntime",
    ],
    [
      "fewer rights of a claim's access",
      change(rw, ro, { declaredSecret: undefined }),
      "routine avoidsDowntime",
    ],
    ["an adopted successor", change(rw, entry("new")), "routine avoidsDowntime"],
    ["an adopted old key", change(entry("old"), ro, { isAdopted: true }), "routine"],
    ["a key that has ended", change(ro, rw, { hasEnded: true }), "routine"],
    ["a trigger", change(rw, withMode("rw", leak)), "trigger fails"],
    [
      "a trigger that keeps the key",
      change(rw, withMode("rw", { rotation: { trigger: 1, whenInUse: "keep" } })),
      "trigger fails",
    ],
    ["a schedule that revokes", change(rw, withMode("rw", { rotation: { whenInUse: "revoke" } })), "routine"],
    ["a move", change(rw, withMode("rw", { buckets: ["videos"] })), "move includesKeyless fails"],
    ["a waiting key that has the lost rights too", ofWaiting(key("rw-older"), "rw", ro), "narrowing fails"],
    ["a waiting key that never had them", ofWaiting(key("ro-older"), "rw", ro), "routine"],
    ["a wider key that already waited", ofWaiting(key("rw-older"), "ro", ro), "routine avoidsDowntime"],
    [
      "a leaked key that already waited, in a routine rotation",
      ofWaiting(leaked, "rw", rw),
      "trigger avoidsDowntime",
    ],
    ["a leaked waiting key in an update", { ...waitingKey(leaked), declaredSecret }, "trigger"],
  ];
  for (const [title, situation, expected] of rows) {
    it(`is "${expected}" for ${title}`, () => {
      const flags = Object.entries({ ...restartScopeOf(situation), fails: failsForHolders(situation) });
      const { cause } = situationFacts(situation, rotatedAt);
      assert.equal([cause, ...flags.flatMap(([name, isSet]) => (isSet ? name : []))].join(" "), expected);
    });
  }
});

describe("the other facts of a revoke [DATA-015]", () => {
  const triggered = { rotation: { trigger: 1 } };

  it("call only a key from a later state newer", () => {
    const factOf = (isNewer: boolean) => {
      const found = key("found", { untracked: { bucketId: "photos", lineage: "first", isNewer } });
      return situationFacts(replacedBy({}, {}, { key: found }), rotatedAt).isNewer;
    };
    assert.deepEqual([factOf(true), factOf(false)], [true, undefined]);
    assert.equal(situationFacts(replacedBy({}), rotatedAt).isNewer, undefined);
  });

  it("fail only a delete for its holders, and none with restartWorkloads: false", () => {
    const withOption = (restartWorkloads: boolean | undefined) =>
      ({ declaredSecret: { restartWorkloads } }) as Partial<Situation>;
    assert.equal(failsForHolders(replacedBy(triggered, {}, withOption(undefined))), true);
    assert.equal(failsForHolders(replacedBy(triggered, {}, withOption(false))), false);
    assert.equal(
      failsForHolders(ownKey("create", old, entry("new", triggered), withOption(undefined))),
      false,
    );
  });

  it("keep the buckets that the successor has too", () => {
    assert.equal(fateOfBuckets(replacedBy({})), "kept");
    assert.equal(fateOfBuckets(replacedBy({ buckets: ["videos", "photos"] })), "replaced");
  });
});

describe("the start of the time limit [DATA-015]", () => {
  const rows: [Parameters<typeof outlastsRollout>[0], fromProgress: boolean][] = [
    [{ cause: "narrowing" }, true],
    [{ cause: "move", whenInUse: "keep" }, true],
    [{ cause: "routine", whenInUse: "revoke" }, true],
    [{ cause: "routine" }, false],
    [{ cause: "narrowing", whenInUse: "keep" }, false],
    [{ cause: "trigger" }, false],
    [{ cause: "removal" }, false],
  ];
  for (const [facts, fromProgress] of rows) {
    it(`is ${fromProgress ? "the last progress" : "fixed"} for ${JSON.stringify(facts)}`, () => {
      assert.equal(outlastsRollout(facts), fromProgress);
    });
  }
});

describe("a key of a bucket that was lost and created again [DATA-015]", () => {
  const successor = entry("new", { bucketRecreatedAt: iso(rotatedAt) });
  const causeOf = (grantedAt: string | null) =>
    situationFacts(ownKey("delete", entry("old", {}, { grantedAt }), successor), rotatedAt).cause;

  it("has moved only if it is known to be older than the new bucket", () => {
    assert.deepEqual([iso(rotatedAt - 1), iso(rotatedAt), null].map(causeOf), ["move", "routine", "routine"]);
  });
});
