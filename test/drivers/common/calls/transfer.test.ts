import assert from "node:assert/strict";
import { isInherited, presentOwner, requireTransferable } from "../../../../drivers/common/calls/transfer";

describe("who may take a bucket or database [DATA-011]", () => {
  const from = (previousOwner: string) => ({ owner: "new", previousOwner });

  for (const [who, record, previousOwner] of [
    ["names its owner", { owner: "old", driver: "bundled" }, "old"],
    ["owns it already, as in a retry", { owner: "new", driver: "bundled" }, "old"],
    ["names the driver of a record without an owner", { driver: "bundled" }, "bundled"],
    ["names no owner for data without a record", {}, ""],
  ] as const) {
    it(`is a caller that ${who}`, () => {
      assert.doesNotThrow(() => {
        requireTransferable(record, from(previousOwner));
      });
    });
  }

  for (const [what, record, previousOwner, shown] of [
    ["another owner", { owner: "old", origin: "stack=prod" }, "other", '"old" ("stack=prod")'],
    ["no owner for a stack's data", { owner: "old" }, "", '"old"'],
    ["the driver of a stack's data", { owner: "old", driver: "bundled" }, "bundled", '"old"'],
    ["no owner for a sidecar's data", { driver: "bundled" }, "", '"bundled"'],
    ["an owner for data without a record", {}, "old", '"none"'],
  ] as const) {
    it(`is no caller that names ${what}`, () => {
      assert.throws(
        () => {
          requireTransferable(record, from(previousOwner));
        },
        { kind: "already-exists", message: `its owner is ${shown}` },
      );
    });
  }

  it("finds no owner without a record", () => {
    assert.equal(presentOwner({}), "");
  });

  it("inherits the data unless it is the caller's, and was never retained [DATA-016]", () => {
    const records = [{ owner: "old" }, {}, { owner: "new", policy: "Released" }, { owner: "new" }];
    assert.deepEqual(
      records.map((record) => isInherited(record, from("old"))),
      [true, true, true, false],
    );
  });
});
