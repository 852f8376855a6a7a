import assert from "node:assert/strict";
import { StoreGuard, WrongStoreError } from "../../../drivers/common/calls/store-guard";

function guardOfFake({ address = "a", principal = "admin", id = "", owner = "somebody else" }): StoreGuard {
  return new StoreGuard({
    address,
    principal,
    id: () => Promise.resolve(id === "" ? undefined : id),
    owners: () => Promise.resolve([owner]),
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
      const verified = guardOfFake(current).verify(JSON.stringify(expected));
      await (verdict === "accepts"
        ? assert.doesNotReject(verified)
        : assert.rejects(verified, WrongStoreError));
    });
  }

  it("rejects malformed metadata", async () => {
    for (const header of ["", "null", "{}", '{"identity":"{}","owner":"us"}']) {
      await assert.rejects(guardOfFake({}).verify(header), /malformed/);
    }
  });
});
