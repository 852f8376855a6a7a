import assert from "node:assert/strict";
import { findingsOf, languages, step, unknownText, withStates } from "./steps";

const createFirst = ["create-replacement", "replace", "delete-replaced"];
const hoursAgo = (hours: number) => new Date(Date.now() - hours * 3_600_000).toISOString();
const retiredAccounts = [
  { name: "k0", accountId: "k0", since: hoursAgo(30), terms: "[secret]" },
  { name: "k1", accountId: "k1", since: hoursAgo(2), terms: "[secret]" },
];

const spec = { bucketAccessClassName: "keys" };

const types = {
  TypeScript: languages.TypeScript("BucketAccess"),
  "another language": languages["another language"]("BucketAccess"),
  "controller mode": "pulumi-nodejs:dynamic/cosi/controller:BucketAccess",
};

for (const [variant, type] of Object.entries(types)) {
  describe(`rotation.overlapHours in a review (${variant})`, () => {
    const access = (op: string, overlapHours: unknown, outputs: object = {}, before: object = {}) =>
      withStates(
        step(
          op,
          type,
          "a",
          { name: "k2", spec },
          op === "delete" ? undefined : { name: "k3", spec, rotation: { overlapHours } },
        ),
        { before: { id: "k2", outputs: { accountId: "k2", ...outputs }, ...before } },
      );
    const replaced = (reason: string, hours: unknown, outputs: object = {}, ops = createFirst) =>
      ops.map((op) => ({ ...access(op, hours, outputs), replaceReasons: [reason] }));
    const revoked = (...steps: object[]) =>
      findingsOf(...steps).flatMap(({ category, object }) =>
        category === "credential-revoked" ? object : [],
      );

    it("says how long a replaced key stays valid, and does not report it as revoked", () => {
      for (const reason of ["rotation", "parameters"]) {
        const [rotated, ...others] = findingsOf(...replaced(reason, 24));
        assert.deepEqual([rotated?.category, others], ["credential-rotated", []]);
        assert.match(
          rotated?.what ?? "",
          /stays valid for 24 hours, and the first update after that revokes it$/,
        );
      }
      for (const hours of [0, undefined, unknownText, "[secret]"])
        assert.deepEqual(revoked(...replaced("parameters", hours)), ["k2"]);
    });

    it("reports the waiting keys whose overlap has ended under the new value", () => {
      const updated = (hours: unknown) => revoked(access("update", hours, { retiredAccounts }));
      assert.deepEqual([48, 24, 0, undefined].map(updated), [[], ["k0"], ["k0", "k1"], ["k0", "k1"]]);
      assert.deepEqual(revoked(...replaced("rotation", 24, { retiredAccounts })), ["k0"]);
      assert.deepEqual(revoked(access("update", 24, { retiredAccounts, granted: null })), []);
    });

    it("reports a list that a refresh has made secret as a key that is revoked", () => {
      assert.deepEqual(revoked(access("update", 24, { retiredAccounts: "[secret]" })), ["[secret]"]);
    });

    it("reports every key of a removal, a delete-first replacement and a move to another bucket", () => {
      const all = ["k2", "k0", "k1"];
      assert.deepEqual(revoked(access("delete", 48, { retiredAccounts })), all);
      assert.deepEqual(revoked(...replaced("spec", 48, { retiredAccounts }, createFirst.toReversed())), all);
      const moved = replaced("bucketName", 48, { retiredAccounts, bucketId: "old" });
      assert.deepEqual(revoked(...moved), all);
    });

    it("reports every key, but no gap, for a move to a bucket of the same ID at another Driver", () => {
      const moved = replaced("driver", 48, { retiredAccounts, bucketId: "photos" }).map((each) => ({
        ...each,
        newState: { inputs: { name: "k3", spec, bucketId: "photos", rotation: { overlapHours: 48 } } },
      }));
      assert.deepEqual(revoked(...moved), ["k2", "k0", "k1"]);
      assert.ok(findingsOf(...moved).every(({ category }) => category !== "workload-disrupted"));
    });

    it("reports waiting keys as orphaned if retainOnDelete skips the delete", () => {
      const findings = findingsOf(access("delete", 48, { retiredAccounts }, { retainOnDelete: true }));
      assert.deepEqual(
        findings.map(({ category, object }) => `${category} ${object}`),
        ["credential-left k2", "credential-left k0", "credential-left k1"],
      );
    });

    it("leaves the key of a failed update's old entry to the entry that lists it", () => {
      const leftOver = access("delete-replaced", 24, { accountId: "k1" }, { id: "k1", delete: true });
      assert.deepEqual(revoked(access("same", 24), leftOver), ["k1"]);
      assert.deepEqual(revoked(access("same", 24, { retiredAccounts }), leftOver), []);
      assert.deepEqual(revoked(access("update", 0, { retiredAccounts }), leftOver), ["k0", "k1"]);
    });
  });
}
