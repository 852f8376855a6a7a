import { Metadata } from "@grpc/grpc-js";
import assert from "node:assert/strict";
import { readCaller } from "../../../drivers/common/calls/caller";
import { StoreGuard, WrongStoreError } from "../../../drivers/common/calls/store-guard";
import { expectedOwnersMetadata, storeMetadata } from "../../../provider/contracts/metadata";

function guardOfFake({ address = "a", principal = "admin", id = "", owner = "somebody else" }): StoreGuard {
  return new StoreGuard({
    address,
    principal,
    id: () => Promise.resolve(id === "" ? undefined : id),
    bucket: () => Promise.resolve({ owner }),
    account: () => Promise.resolve(undefined),
  });
}

describe("StoreGuard", () => {
  for (const [verdict, situation, recorded, current] of [
    ["accepts", "new credentials of the same account", { id: "1" }, { id: "1", principal: "new" }],
    ["accepts", "new credentials that see the resource", {}, { principal: "new", owner: "us" }],
    ["accepts", "a server upgraded in place", { id: "1" }, { id: "2", owner: "us" }],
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
