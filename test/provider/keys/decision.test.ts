import assert from "node:assert/strict";
import fc from "fast-check";
import {
  decideByEvidence,
  decideRevoke,
  isUrgent,
  type KeyEvidence,
  type RevokeCause,
  type RevokeFacts,
} from "../../../provider/keys/decision";

const none = { leaving: [], upcoming: [], staying: [] };
const leaving = { ...none, leaving: ["web"] };
const upcoming = { ...none, upcoming: ["web"] };
const newer = { isNewer: true, secret: "photos" };
const awaited = { adopted: true, waitsForPods: true };
const staying = { ...none, staying: ["web"] };

describe("the decision to revoke a key [DATA-015]", () => {
  const causes = ["routine", "trigger", "narrowing", "move", "removal", "reissue"] as const;

  it("is urgent if the key may have leaked, or opens more than the program allows", () => {
    assert.deepEqual(causes.filter(isUrgent), ["trigger", "narrowing", "move"]);
  });

  /** The decision as `action:reason`: first for most causes, then for those that differ. */
  type Row = [string, Partial<RevokeFacts>, string, Partial<Record<RevokeCause, string>>?];
  const removes = { removal: "revoke" };
  const cannotStay = { move: "revoke", removal: "revoke" };
  const keptForPods = { routine: "keep:staying", reissue: "reject:reissue" };
  const releases = { removal: "release:adopted" };
  const rows: Row[] = [
    ["no holder", { holders: none }, "revoke"],
    ["no holder, right after the write", { holders: none, mayWait: true, mayCatchUp: true }, "revoke"],
    ["Pods that are not looked up", {}, "revoke"],
    ["a rollout", { holders: leaving, mayWait: true }, "wait:leaving"],
    ["Ctrl-C during a rollout", { holders: leaving, mayWait: true, isCancelled: true }, "reject:cancelled"],
    ["Ctrl-C under Pods that stay", { holders: staying, isCancelled: true }, "reject:cancelled", keptForPods],
    [
      "Ctrl-C in an outage",
      { holders: "unknown", isCancelled: true },
      "reject:unknown",
      { removal: "reject:cancelled" },
    ],
    ["Ctrl-C without a holder", { holders: none, isCancelled: true }, "revoke"],
    ["Ctrl-C without the right to list Pods", { holders: "forbidden", isCancelled: true }, "revoke"],
    ["Ctrl-C for a key that is gone", { holders: staying, isGone: true, isCancelled: true }, "revoke"],
    ["a rollout at the limit", { holders: leaving }, "reject:leaving", removes],
    ["a rollout that was assumed to stay", { holders: leaving, assumeHeld: true }, "reject:leaving", removes],
    ["a later rollout", { holders: upcoming }, "keep:upcoming", { ...removes, reissue: "reject:reissue" }],
    [
      "a later rollout and whenInUse revoke",
      { holders: upcoming, whenInUse: "revoke" },
      "keep:upcoming",
      { ...removes, reissue: "revoke" },
    ],
    ["no response", { holders: "unknown", mayWait: true }, "wait:unknown"],
    ["no response at the limit", { holders: "unknown" }, "reject:unknown", removes],
    [
      "Pods that may catch up",
      { holders: staying, mayWait: true, mayCatchUp: true },
      "wait:catchUp",
      { ...keptForPods, ...removes },
    ],
    ["Pods that may catch up, at the limit", { holders: staying, mayCatchUp: true }, "revoke", keptForPods],
    ["Pods that stay", { holders: staying, mayWait: true }, "revoke", keptForPods],
    [
      "unexpected Pods",
      { holders: staying, listed: undefined },
      "revoke",
      { ...keptForPods, routine: "reject:staying" },
    ],
    [
      "whenInUse keep",
      { holders: staying, whenInUse: "keep" },
      "keep:staying",
      { ...cannotStay, reissue: "reject:reissue" },
    ],
    ["whenInUse revoke", { holders: staying, whenInUse: "revoke" }, "revoke"],
    ["an overlap", { holders: none, overlap: "running", forced: true }, "keep:overlap", cannotStay],
    ["an overlap of an unlisted key", { holders: none, overlap: "running", listed: false }, "revoke"],
    ["overlapHours 0", { holders: leaving, overlap: "cancelled" }, "revoke"],
    ["PULUMI_COSI_POD_WAIT_SECONDS=0", { holders: leaving, forced: true }, "revoke"],
    ["no right to list Pods", { holders: "forbidden" }, "revoke"],
    ["a key that the store no longer has", { holders: leaving, isGone: true }, "revoke"],
    [
      "a prediction without a response",
      { holders: "unknown", assumeHeld: true },
      "reject:unknown",
      { ...removes, routine: "keep:staying", reissue: "keep:staying" },
    ],
    ["a shared account", { shared: true, adopted: true, replacement: "notGranted" }, "release:shared"],
    ["an adopted account", { adopted: true, replacement: "notGranted" }, "release:adopted"],
    ["a failed grant", { replacement: "notGranted", isGone: true, forced: true }, "reject:notGranted"],
    ["a grant that returned the same key", { replacement: "sameKey", forced: true }, "release:sameKey"],
    ["a Secret that lacks the new key", { replacement: "notInSecret", forced: true }, "keep:notInSecret"],
    [
      "an unlisted key whose Secret lacks the new key",
      { replacement: "notInSecret", listed: false },
      "reject:notInSecret",
    ],

    ["waitForPods and no holder", { ...awaited, holders: none }, "release:adopted"],
    ["waitForPods and Pods that are not looked up", awaited, "release:adopted"],
    ["waitForPods and a shared account", { ...awaited, holders: none, shared: true }, "release:shared"],
    [
      "waitForPods and a rollout",
      { ...awaited, holders: leaving, mayWait: true },
      "wait:held",
      { removal: "wait:leaving", reissue: "reject:reissue" },
    ],
    ...Object.entries({
      "a Job": staying,
      "a later rollout": upcoming,
      "a Job and a later rollout": { ...staying, upcoming: ["api"] },
    }).map(([title, holders]): Row => [
      `waitForPods and ${title}`,
      { ...awaited, holders, mayWait: true },
      "wait:held",
      { ...releases, reissue: "reject:reissue" },
    ]),
    [
      "waitForPods at the limit, whatever the other settings",
      {
        ...awaited,
        holders: { ...leaving, upcoming: ["api"] },
        whenInUse: "revoke",
        overlap: "cancelled",
        shared: true,
      },
      "reject:held",
      { removal: "release:shared", reissue: "reject:reissue" },
    ],
    [
      "waitForPods without the right",
      { ...awaited, holders: "forbidden", mayWait: true },
      "reject:unknown",
      releases,
    ],
    ["waitForPods without a response", { ...awaited, holders: "unknown", mayWait: true }, "wait:unknown"],
    [
      "waitForPods without a response at the limit",
      { ...awaited, holders: "unknown" },
      "reject:unknown",
      releases,
    ],
    [
      "waitForPods when forced",
      { ...awaited, holders: leaving, mayWait: true, forced: true },
      "release:adopted",
    ],
    [
      "waitForPods and the same key",
      { ...awaited, holders: staying, replacement: "sameKey" },
      "release:adopted",
    ],
    [
      "waitForPods and a failed grant",
      { ...awaited, replacement: "notGranted", forced: true },
      "reject:notGranted",
      releases,
    ],
    [
      "waitForPods and a Secret that lacks the new key",
      { ...awaited, replacement: "notInSecret" },
      "reject:notInSecret",
      releases,
    ],

    ["a newer key without a Secret", { isNewer: true }, "release:unseen", removes],
    ["a newer key without a Secret, when forced", { isNewer: true, forced: true }, "revoke"],
    ["a newer key without the right", { ...newer, holders: "forbidden" }, "release:unseen", removes],
    ["a newer key without a response", { ...newer, holders: "unknown" }, "release:unseen", removes],
    [
      "a newer key in a prediction without a response",
      { ...newer, holders: "unknown", assumeHeld: true, whenInUse: "keep" },
      "keep:staying",
      { ...removes, move: "reject:unknown" },
    ],
    ["a newer key that nothing holds", { ...newer, holders: none }, "revoke"],
    [
      "a held newer key and overlapHours 0",
      { ...newer, holders: staying, overlap: "cancelled" },
      "revoke",
      keptForPods,
    ],
  ];
  for (const [title, facts, usual, exceptions = {}] of rows) {
    it(`decides for each cause with ${title}`, () => {
      for (const cause of causes) {
        const [action, reason] = (exceptions[cause] ?? usual).split(":");
        const expected = reason === undefined ? { action } : { action, reason };
        assert.deepEqual(
          { cause, ...decideRevoke({ cause, listed: true, ...facts }) },
          { cause, ...expected },
        );
      }
    });
  }

  it("never waits past the limit, keeps an unlisted key, or revokes one that is not its own", async () => {
    const facts = fc.record(
      {
        cause: fc.constantFrom(...causes),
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
    await fc.assert(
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
