import assert from "node:assert/strict";
import fc from "fast-check";
import {
  decideByEvidence,
  decideRevoke,
  type KeyEvidence,
  type RevokeFacts,
} from "../../../provider/keys/decision";

const none = { leaving: [], upcoming: [], staying: [] };
const leaving = { ...none, leaving: ["web"] };
const newer = { isNewer: true, secret: "photos" };
const awaited = { adopted: true, waitsForPods: true };
const staying = { ...none, staying: ["web"] };

describe("the decision to revoke a key [DATA-015]", () => {
  const causes = ["routine", "trigger", "move", "removal"] as const;
  const rows: [string, Partial<RevokeFacts>, string][] = [
    ["no holder", { holders: none }, "revoke revoke revoke revoke"],
    ["a rollout", { holders: leaving, mayWait: true }, "wait wait wait wait"],
    ["a rollout at the limit", { holders: leaving }, "reject reject reject revoke"],
    ["no response", { holders: "unknown", mayWait: true }, "wait wait wait wait"],
    ["no response at the limit", { holders: "unknown" }, "reject reject reject revoke"],
    [
      "Pods that may catch up",
      { holders: staying, mayWait: true, mayCatchUp: true },
      "keep wait wait revoke",
    ],
    ["Pods that stay", { holders: staying, mayWait: true }, "keep revoke revoke revoke"],
    ["unexpected Pods", { holders: staying, listed: false }, "reject revoke revoke revoke"],
    ["whenInUse keep", { holders: staying, whenInUse: "keep" }, "keep keep revoke revoke"],
    ["whenInUse revoke", { holders: staying, whenInUse: "revoke" }, "revoke revoke revoke revoke"],
    ["an overlap", { holders: none, overlap: "running", forced: true }, "keep keep revoke revoke"],
    ["overlapHours 0", { holders: leaving, overlap: "cancelled" }, "revoke revoke revoke revoke"],
    ["PULUMI_COSI_POD_WAIT_SECONDS=0", { holders: leaving, forced: true }, "revoke revoke revoke revoke"],
    ["no right to list Pods", { holders: "forbidden" }, "revoke revoke revoke revoke"],
    ["a key that the store no longer has", { holders: leaving, isGone: true }, "revoke revoke revoke revoke"],
    [
      "a prediction without a response",
      { holders: "unknown", assumeHeld: true },
      "keep reject reject revoke",
    ],
    ["waitForPods and no holder", { ...awaited, holders: none }, "release release release release"],
    ["waitForPods and a rollout", { ...awaited, holders: leaving, mayWait: true }, "wait wait wait wait"],
    ["waitForPods and a Job", { ...awaited, holders: staying, mayWait: true }, "wait wait wait release"],
    [
      "waitForPods at the limit, whatever the other settings",
      { ...awaited, holders: staying, whenInUse: "revoke", overlap: "cancelled", shared: true },
      "reject reject reject release",
    ],
    ["waitForPods without the right", { ...awaited, holders: "forbidden" }, "reject reject reject release"],
    ["waitForPods without a response", { ...awaited, holders: "unknown" }, "reject reject reject release"],
    [
      "waitForPods when forced",
      { ...awaited, holders: staying, forced: true },
      "release release release release",
    ],
    ["a newer key without a Secret", { isNewer: true }, "release release release revoke"],
    ["a newer key without the right", { ...newer, holders: "forbidden" }, "release release release revoke"],
    ["a newer key without a response", { ...newer, holders: "unknown" }, "release release release revoke"],
    ["a newer key that nothing holds", { ...newer, holders: none }, "revoke revoke revoke revoke"],
    [
      "a held newer key and overlapHours 0",
      { ...newer, holders: staying, overlap: "cancelled" },
      "keep revoke revoke revoke",
    ],
  ];
  for (const [title, facts, expected] of rows) {
    it(`decides for each cause with ${title}`, () => {
      const actions = causes.map((cause) => decideRevoke({ cause, listed: true, ...facts }).action);
      assert.equal(actions.join(" "), expected);
    });
  }

  it("never waits past the limit, keeps an unlisted key, or revokes one that is not its own", () => {
    const facts = fc.record(
      {
        cause: fc.constantFrom(...causes, "reissue"),
        holders: fc.constantFrom<RevokeFacts["holders"]>(none, leaving, staying, "unknown", "forbidden"),
        replacement: fc.constantFrom("notGranted", "sameKey", "notInSecret", undefined),
        overlap: fc.constantFrom("running", "cancelled", undefined),
        whenInUse: fc.constantFrom("keep", "revoke"),
        adopted: fc.boolean(),
        shared: fc.boolean(),
        listed: fc.boolean(),
        forced: fc.boolean(),
        mayWait: fc.boolean(),
        mayCatchUp: fc.boolean(),
      },
      { requiredKeys: ["cause"] },
    );
    fc.assert(
      fc.property(facts, (given) => {
        const { action } = decideRevoke(given);
        if (action === "wait") assert.ok(given.mayWait);
        if (action === "keep") assert.ok(given.listed);
        if (given.adopted === true || given.shared === true) assert.equal(action, "release");
      }),
      { seed: 1, numRuns: 5000 },
    );
  });
});

describe("the decision to revoke a key without regard to Pods [DATA-015]", () => {
  const now = Date.parse("2027-01-01T12:00:00Z");
  const rows: [string, KeyEvidence, string][] = [
    ["nothing is known", {}, "keep"],
    ["it was handed out and is in the state", { handedOut: true, hasCredentials: true }, "keep"],
    ["it was never handed out", { handedOut: false }, "revoke"],
    ["the state lacks its credentials", { hasCredentials: false }, "revoke"],
    ["its revoke was sent", { revokeSent: true }, "revoke"],
    ["its revoke was not sent", { revokeSent: false }, "keep"],
    ["the store rejects it", { store: "rejectsKey" }, "revoke"],
    ["the store lacks its account", { store: "lacksAccount" }, "revoke"],
    ["the store was replaced", { store: "replaced" }, "revoke"],
    ["its token expires now", { expiry: "2027-01-01T12:00:00Z" }, "revoke"],
    ["its token expires in a second", { expiry: "2027-01-01T12:00:01Z" }, "keep"],
    ["its expiry is unknown", { expiry: null }, "keep"],
    ["it is valid, and its record stays", { handedOut: true, losesRecord: false }, "keep"],
    ["it is valid, but its only record is deleted", { handedOut: true, losesRecord: true }, "revoke"],
  ];
  for (const [title, evidence, expected] of rows) {
    it(`decides to ${expected} an own key if ${title}, and releases any other`, () => {
      assert.equal(decideByEvidence(evidence, now).action, expected);
      for (const reason of ["shared", "adopted"])
        assert.deepEqual(decideByEvidence({ ...evidence, [reason]: true }, now), {
          action: "release",
          reason,
        });
    });
  }
});
