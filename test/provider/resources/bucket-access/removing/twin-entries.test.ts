import assert from "node:assert/strict";
import { hasLaterTwin } from "../../../../../provider/resources/bucket-access/removing/twin-entries";
import type { AccessOutputs } from "../../../../../provider/resources/bucket-access/state";
import { RunContext } from "../../../../../provider/run/context";

describe("the revoke of an account that several state entries have [DATA-016]", () => {
  const driver = { seed: "seed", endpoint: "a", s3: { endpoint: "a" }, postgres: { host: "a", port: 1 } };
  const access = { name: "app", accountId: "id", bucketId: "photos", endpoint: "a", issued: null, driver };
  const entry = (outputs = {}, options = {}) => ({
    type: "cosi:index:BucketAccess",
    outputs: { ...access, issued: { ciphertext: "null" }, ...outputs },
    ...options,
  });

  /** Which of three deletes leave the revoke to a later one. @param state `undefined` if it cannot be read. */
  function deletes(state: unknown[] | undefined, own = {}, isDestroy = true): Promise<boolean[]> {
    const ctx = new RunContext();
    ctx.state.resources = () => Promise.resolve(state);
    ctx.state.isDestroy = () => Promise.resolve(isDestroy);
    const outputs: unknown = { ...access, ...own };
    return Promise.all([1, 2, 3].map(() => hasLaterTwin(ctx, outputs as AccessOutputs)));
  }
  const none = [false, false, false];

  it("is left to the last of concurrent deletes", async () => {
    assert.deepEqual(await deletes([entry(), entry(), entry()]), [true, true, false]);
    const login = entry({ bucketId: undefined, deploymentId: "photos" });
    assert.deepEqual(await deletes([login, login]), [true, false, false]);
  });

  it("does not wait in an update, for a single entry, or if the state is unknown", async () => {
    assert.deepEqual(await deletes([entry(), entry()], {}, false), none);
    assert.deepEqual(await deletes([entry()]), none);
    assert.deepEqual(await deletes(undefined), none);
  });

  it("does not wait for an entry of another account or store", async () => {
    const drivers = [
      { seed: "b" },
      { endpoint: "b" },
      { s3: { endpoint: "b" } },
      { postgres: { host: "b", port: 1 } },
      { postgres: { host: "a", port: 2 } },
    ];
    for (const other of [
      ...["name", "accountId", "bucketId", "endpoint"].map((name) => ({ [name]: "b" })),
      ...drivers.map((settings) => ({ driver: { ...driver, ...settings } })),
    ])
      assert.deepEqual(await deletes([entry(), entry(other)]), none, JSON.stringify(other));
  });

  it("does not wait for an entry that Pulumi drops without a call", async () => {
    for (const options of [{ retainOnDelete: true }, { pendingReplacement: true }, { deletedWith: "urn" }])
      assert.deepEqual(await deletes([entry(), entry({}, options)]), none, JSON.stringify(options));
  });

  it("does not wait if the deletes send different revokes", async () => {
    for (const own of [{ objects: {} }, { existingAccount: {} }, { __formerStores: [] }]) {
      assert.deepEqual(await deletes([entry(), entry(own)]), none);
      assert.deepEqual(await deletes([entry(own), entry(own)], own), none);
    }
    assert.deepEqual(await deletes([entry(), entry()], { issued: [{}] }), none);
  });
});
