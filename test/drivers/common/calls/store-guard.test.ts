import { Metadata } from "@grpc/grpc-js";
import assert from "node:assert/strict";
import { readCaller } from "../../../../drivers/common/calls/caller";
import { StoreGuard, WrongStoreError } from "../../../../drivers/common/calls/store-guard";
import { expectedOwnersMetadata, storeMetadata } from "../../../../provider/contracts/metadata";

function guardOfFake({
  address = "a",
  principal = "admin",
  id = "",
  nodes = "",
  owner = "somebody else",
}): StoreGuard {
  return new StoreGuard({
    address,
    principal,
    id: () => Promise.resolve(id === "" ? undefined : id),
    instanceIds: () =>
      nodes === "failing"
        ? Promise.reject(new Error("timeout"))
        : Promise.resolve(nodes.split(" ").filter(Boolean)),
    bucket: () => Promise.resolve({ owner }),
    hasBucket: () => Promise.resolve(true),
    hasAccount: () => Promise.resolve(false),
    account: () => Promise.resolve(undefined),
  });
}

describe("StoreGuard", () => {
  for (const [verdict, situation, recorded, current] of [
    ["accepts", "new credentials of the same account", { id: "1" }, { id: "1", principal: "new" }],
    ["accepts", "new credentials that see the resource", {}, { principal: "new", owner: "us" }],
    ["accepts", "a server upgraded in place", { id: "1" }, { id: "2", owner: "us" }],
    ["accepts", "a store that has replaced a node", { nodes: "1 2" }, { nodes: "2 3" }],
    ["accepts", "another instance with the record", { nodes: "1" }, { nodes: "2", owner: "us" }],
    ["accepts", "an administrator who may not read the instance", { nodes: "1" }, {}],
    ["rejects", "another instance at the same address", { nodes: "1" }, { nodes: "2" }],
    ["rejects", "another account at the same address", { id: "1" }, { id: "2" }],
    ["rejects", "other credentials that do not see the resource", {}, { principal: "new" }],
    ["rejects", "a clone without the resource", { id: "1" }, { id: "1", address: "b" }],
    ["rejects", "a copy in an unrelated server", { id: "1" }, { id: "2", address: "b", owner: "us" }],
  ] as const) {
    it(`${verdict} ${situation}`, async () => {
      const expected = { identity: await guardOfFake(recorded).identity(), owner: "us", bucketId: "photos" };
      const verified = guardOfFake(current).verify(expected);
      await (verdict === "accepts"
        ? assert.doesNotReject(verified)
        : assert.rejects(verified, WrongStoreError));
    });
  }

  it("accepts an adopted bucket with new credentials, but not at another address", async () => {
    const expected = { identity: await guardOfFake({}).identity(), owner: "us", bucketId: "photos" };
    const adopted = { owners: ["us"], buckets: [], account: true };
    await guardOfFake({ principal: "new" }).verify(expected, adopted);
    await assert.rejects(guardOfFake({ address: "b" }).verify(expected, adopted), WrongStoreError);
  });

  it("rejects an adopted bucket in another instance, or if the instance cannot be read", async () => {
    const expected = {
      identity: await guardOfFake({ nodes: "1" }).identity(),
      owner: "us",
      bucketId: "photos",
    };
    const adopted = { owners: ["us"], buckets: [], account: true };
    await assert.rejects(guardOfFake({ nodes: "2" }).verify(expected, adopted), WrongStoreError);
    await assert.rejects(guardOfFake({ nodes: "failing" }).verify(expected, adopted), /timeout/);
  });

  it("gives an older state the instance only where its record is", async () => {
    const expected = { identity: await guardOfFake({}).identity(), owner: "us", bucketId: "photos" };
    assert.deepEqual(await guardOfFake({ nodes: "1", owner: "us" }).verify(expected), { instance: "1" });
    assert.deepEqual(await guardOfFake({ nodes: "2" }).verify(expected), { instance: undefined });
  });

  it("reports a missing account only if an ID or the bucket's record proves the store", async () => {
    for (const [store, presence] of [
      [{}, "unproven"],
      [{ id: "1" }, "missing"],
      [{ nodes: "1" }, "missing"],
      [{ owner: "us" }, "missing"],
    ] as const) {
      const guard = guardOfFake(store);
      const expected = {
        identity: await guard.identity(),
        owner: "us",
        bucketId: "photos",
        accountId: "app",
      };
      assert.deepEqual(await guard.find({ ...expected, find: "account" }), { presence });
    }
  });

  it("rejects malformed metadata", async () => {
    for (const key of [storeMetadata, expectedOwnersMetadata]) {
      for (const header of ["", "null", "{}", '{"owners":"us","buckets":[],"account":true}']) {
        const metadata = new Metadata();
        metadata.set(key, Buffer.from(header));
        assert.throws(() => readCaller(metadata), /malformed/);
      }
    }
    await assert.rejects(guardOfFake({}).verify({ identity: "{}", owner: "us" }), /malformed/);
  });
});
