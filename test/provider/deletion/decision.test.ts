import assert from "node:assert/strict";
import {
  becomesRetained,
  controllerPolicy,
  decideDeletion,
  deletesData,
  mayLoseData,
  observedPolicy,
  permitDeletion,
  storedFacts,
  type DeletionDecision,
  type DeletionFacts,
  type StoredProperties,
} from "../../../provider/deletion/decision";
import { readFile } from "../../support/docs/page";

const policies = ["Retain", "Delete", "unknown"] as const;
const stores = [
  undefined,
  "same",
  "sameAddress",
  "otherAddress",
  "copy",
  "leftoverRecord",
  "noRecord",
  "lostRecord",
] as const;
const flags = [false, true];
const liveObjects = [[], ...policies.flatMap((one) => [[one], ...policies.map((other) => [one, other])])];

const everyCase: DeletionFacts[] = policies
  .map((state) => ({ state }))
  .flatMap((facts) => [undefined, ...policies].map((program) => ({ ...facts, program })))
  .flatMap((facts) => liveObjects.map((live) => ({ ...facts, live })))
  .flatMap((facts) => flags.map((adopted) => ({ ...facts, adopted })))
  .flatMap((facts) => [...flags, "unknown" as const].map((inUse) => ({ ...facts, inUse })))
  .flatMap((facts) => flags.map((protectedReplacement) => ({ ...facts, protectedReplacement })))
  .flatMap((facts) => flags.map((byController) => ({ ...facts, byController })))
  .flatMap((facts) => stores.map((store) => ({ ...facts, store })))
  .flatMap((facts) => flags.map((deletesFirst) => ({ ...facts, deletesFirst })));

const situations: Record<string, (facts: DeletionFacts) => boolean> = {
  adopted: ({ adopted }) => adopted === true,
  "in use": ({ inUse }) => inUse === true,
  "possibly in use": ({ inUse }) => inUse === "unknown",
  "protected replacement": ({ protectedReplacement }) => protectedReplacement === true,
  "unknown policy": ({ state, program, live = [] }) => [state, program, ...live].includes("unknown"),
  "accepted store without the record": ({ store }) => store === "noRecord",
  "deleted first, without any record": ({ store, deletesFirst }) =>
    deletesFirst === true && store === "lostRecord",
  "without any record": ({ store }) => store === "lostRecord",
  "deleted first, at another address": ({ store, deletesFirst }) =>
    deletesFirst === true && (store === "otherAddress" || store === "copy"),
  "another address and another ID": ({ store }) => store === "copy",
};

const reasons: Record<DeletionDecision["reason"], RegExp> = {
  adopted: /existed before/,
  inUse: /resource of the run uses/,
  state: /state retains/,
  program: /program retains/,
  live: /controller retains|administrator edited/,
  unknown: /cannot read|incomplete/,
  protectData: /protectData/,
  liveDeletes: /controller might delete/,
  mayBeInUse: /unclear/,
  noRecord: /not ours/,
  lostRecord: /may be someone else's/,
  moving: /revert would delete the original/,
  copy: /is a copy/,
  policy: /Every policy/,
};

/** The column "Live", as the text above the table defines it. A preview has only the state's copy of it. */
function liveColumn({ byController, state, live = [] }: DeletionFacts): string | undefined {
  if (byController !== true) return live.find((policy) => policy === "Retain");
  const known = live.length === 0 ? [state] : live;
  if (known.every((policy) => policy === "Retain")) return "Retain";
  return known.includes("Delete") ? "Delete" : "unknown";
}

function matches([mode = "", situation = "", state, program, live]: string[], facts: DeletionFacts): boolean {
  const cells = [
    [mode, facts.byController === true ? "controller" : "direct"],
    [state, facts.state],
    [program, facts.program],
    [live, liveColumn(facts)],
  ];
  const applies = situation === "" || (situations[situation] ?? assert.fail(situation))(facts);
  return applies && cells.every(([cell, value]) => cell === "" || cell === value);
}

describe("the deletion decision [DATA-003]", () => {
  const [, table = ""] =
    /^\| Mode \| Situation .*\n.*\n((?:\|.*\n)+)/m.exec(readFile("docs/development/architecture.md")) ?? [];
  const rows = table
    .trim()
    .split("\n")
    .map((line) =>
      line
        .split("|")
        .slice(1, -1)
        .map((cell) => cell.replaceAll("`", "").trim()),
    );
  const casesByRow = Map.groupBy(everyCase, (facts) => rows.find((row) => matches(row, facts)));

  it("has a row in docs/development/architecture.md for every combination of facts", () => {
    assert.equal(casesByRow.get(undefined)?.[0], undefined);
  });

  for (const row of rows) {
    const [action, reason = ""] = row.slice(5);
    it(`is ${String(action)}: ${reason}`, () => {
      const cases = casesByRow.get(row) ?? [];
      assert.notEqual(cases.length, 0, "earlier rows hide this one");
      for (const facts of cases) {
        const decision = decideDeletion(facts);
        if (decision.action !== action || !reasons[decision.reason].test(reason))
          assert.fail(`${JSON.stringify(facts)} gives ${JSON.stringify(decision)}`);
      }
    });
  }

  it("predicts a loss whenever some value of an unknown policy deletes the data", () => {
    for (const facts of everyCase) {
      const worst = <T>(policy: T) => (policy === "unknown" ? "Delete" : policy);
      const resolved = {
        ...facts,
        state: worst(facts.state),
        program: worst(facts.program),
        live: facts.live?.map(worst),
      };
      if (decideDeletion(resolved).action === "delete" && !mayLoseData(decideDeletion(facts)))
        assert.fail(JSON.stringify(facts));
    }
  });

  it("predicts no loss if a known policy retains the data", () => {
    assert.equal(mayLoseData(decideDeletion({ state: "Retain", program: "unknown" })), false);
  });

  it("assumes no Kubernetes object and no replacement unless it is told of them", () => {
    assert.equal(deletesData({ state: "Delete", store: "otherAddress" }), true);
    assert.equal(deletesData({ state: "Retain" }), false);
    assert.deepEqual(decideDeletion({ state: "Delete", byController: true }), {
      action: "delete",
      reason: "policy",
    });
  });

  it("issues a permit only for a delete, and only after the store's response", () => {
    const facts = { state: "Delete", store: "same" } as const;
    assert.equal(typeof permitDeletion(facts, "same").permit, "symbol");
    assert.deepEqual(permitDeletion(facts, "copy"), { action: "retain", reason: "copy" });
    assert.deepEqual(permitDeletion({ ...facts, protectedReplacement: true }, "same"), {
      action: "reject",
      reason: "protectData",
    });
  });

  it("does not know a controller's policy until it has read an object", () => {
    assert.equal(controllerPolicy([]), "unknown");
  });
});

describe("the facts in a resource's own properties [DATA-003]", () => {
  it("have a policy only if it is spelled exactly", () => {
    assert.deepEqual(["Retain", "Delete"].map(observedPolicy), ["Retain", "Delete"]);
    for (const value of ["delete", "", undefined, null, { value: "Delete" }])
      assert.equal(observedPolicy(value), "unknown");
  });

  const rows: [string, StoredProperties, adopted: boolean][] = [
    ["a created bucket", {}, false],
    [
      "a state with empty properties",
      { existingBucketId: null, takeOwnershipFrom: null, adopted: false },
      false,
    ],
    ["an existing bucket", { existingBucketId: "photos" }, true],
    [
      "an existing database",
      { existingBucketId: null, existingDeploymentId: "shop", takeOwnershipFrom: null },
      true,
    ],
    ["a bucket whose ownership was taken", { existingBucketId: "photos", takeOwnershipFrom: "other" }, false],
    ["a claim that was marked as adopted", { adopted: true, takeOwnershipFrom: "other" }, true],
  ];
  for (const [title, stored, adopted] of rows) {
    it(`${adopted ? "count" : "do not count"} ${title} as adopted`, () => {
      assert.deepEqual(storedFacts({ deletionPolicy: "Delete", ...stored }), { state: "Delete", adopted });
    });
  }
});

describe("the policy that a class passes to an existing claim [OS1-011] [OBC-088] [DEP-092]", () => {
  it("is only Retain, and only in place of Delete", () => {
    const policies = ["Retain", "Delete", "unknown", undefined];
    const passed = policies.flatMap((stored) =>
      policies.filter((declared) => becomesRetained(stored, declared)).map((declared) => [stored, declared]),
    );
    assert.deepEqual(passed, [["Delete", "Retain"]]);
  });
});
