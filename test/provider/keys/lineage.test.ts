import assert from "node:assert/strict";
import {
  compareLineage,
  nextLineageId,
  type KnownLineage,
  type ListedAccount,
  type StackFacts,
} from "../../../provider/keys/lineage";

const [own, other] = ["0123456789abcdef", "fedcba9876543210"];
const known: KnownLineage = {
  lineageId: `${own}.2`,
  bucketId: "photos",
  owners: ["us"],
  tracked: ["app-r2", "id-2", "app-r1", "id-1"],
  mayHaveHad: (name) => name.startsWith("app"),
};
const account: ListedAccount = {
  accountId: "id",
  name: "app",
  bucketId: "photos",
  owner: "us",
  lineage: `${own}.0`,
};
const stack: StackFacts = { tracked: new Set(), retains: false, hasSecret: true };

/** `null` stands for a state that cannot be read. */
type Row = [
  title: string,
  account: Partial<ListedAccount>,
  stack: Partial<StackFacts> | null,
  standing?: string,
];

const table: Row[] = [
  ["an earlier account is older", {}, {}, "older"],
  ["an earlier account is older without a Secret too", {}, { hasSecret: false }, "older"],
  ["the lineage counts whatever the name and the bucket", { name: "x", bucketId: "logs" }, {}, "older"],
  ["a later account is newer", { lineage: `${own}.10` }, {}, "newer"],
  ["another account at the same position is newer", { lineage: `${own}.2` }, {}, "newer"],
  ["a later account is unseen without a Secret", { lineage: `${own}.3` }, { hasSecret: false }, "unseen"],
  ["the entry's own account is tracked", { accountId: "id-2", name: "app-r2" }, {}],
  ["a waiting key is tracked", { accountId: "id-1", name: "app-r1" }, null],
  ["an account that another entry has or adopts is tracked", {}, { tracked: new Set(["id"]) }],
  ["an account that an entry has requested is tracked", {}, { tracked: new Set(["app"]) }],
  ["an account without a lineage is only named", { lineage: "" }, {}, "noLineage"],
  ["a malformed lineage counts as none", { lineage: own }, {}, "noLineage"],
  ["the same name with another lineage is only named", { lineage: `${other}.0` }, {}, "otherLineage"],
  ["the lineage with another owner is only named", { owner: "them" }, {}, "otherOwner"],
  ["the lineage without an owner is only named", { owner: "" }, {}, "otherOwner"],
  ["retainOnDelete protects an older account", {}, { retains: true }, "retained"],
  ["an unreadable state protects an older account", {}, null, "stateUnknown"],
  ["another name without the lineage is unrelated", { name: "x", lineage: "" }, {}],
  ["another stack's account of the same name is unrelated", { owner: "them", lineage: `${other}.0` }, {}],
  ["the same name on another bucket is unrelated", { bucketId: "logs", lineage: "" }, {}],
];

describe("the comparison of a lineage with the store [DATA-014]", () => {
  for (const [title, listed, facts, standing] of table) {
    it(title, () => {
      const found = compareLineage(
        known,
        [{ ...account, ...listed }],
        facts === null ? undefined : { ...stack, ...facts },
      );
      assert.deepEqual(
        found.map((each) => each.standing),
        standing === undefined ? [] : [standing],
      );
    });
  }

  it("counts the accounts of a lineage, and continues no malformed one", () => {
    assert.deepEqual([`${own}.9`, own].map(nextLineageId), [`${own}.10`, undefined]);
  });
});
