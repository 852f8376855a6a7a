import assert from "node:assert/strict";
import { AccessStack } from "../../../support/access-stack";
import { closeConnections } from "../../../support/run";
import { startSmallStoreDriver, type SmallStoreDriver } from "../../../support/stores/small-store-driver";

describe("additionalBuckets, on a fake store", () => {
  let driver: SmallStoreDriver;
  before(async () => {
    driver = await startSmallStoreDriver();
  });
  after(async () => {
    await closeConnections();
    await driver.stop();
  });

  it("removes a bucket from the account's policy when it, or the whole list, is removed", async () => {
    const { store, reference } = driver;
    const names = ["photos", "logs", "rules"];
    for (const name of names) store.buckets.set(name, { isVersioned: false, keys: [] });
    const list = (...ids: string[]) => ({
      additionalBuckets: ids.map((id) => ({ bucketName: id, bucketId: id })),
    });
    const stack = new AccessStack({
      driver: reference,
      logicalName: "app",
      bucketName: "photos",
      bucketId: "photos",
    });
    async function permitted(changes: Record<string, unknown>): Promise<string[]> {
      await stack.up(changes);
      const policies = [
        ...(store.users.get(String(stack.outputs["accountId"]))?.policies.values() ?? []),
      ].join();
      return names.filter((name) => policies.includes(`:::${name}`));
    }

    assert.deepEqual(await permitted(list("logs", "rules")), names);
    assert.deepEqual(await permitted(list("logs")), ["photos", "logs"]);
    assert.deepEqual(await permitted({ additionalBuckets: undefined }), ["photos"]);
  });

  it("keeps a restriction, rotates and destroys, although this driver has no AccountService", async () => {
    const { store, reference } = driver;
    for (const name of ["main", "extra"]) store.buckets.set(name, { isVersioned: false, keys: [] });
    const users = [...store.users.keys()];
    const stack = new AccessStack({
      driver: reference,
      logicalName: "older",
      bucketName: "main",
      bucketId: "main",
      additionalBuckets: [{ bucketName: "extra", bucketId: "extra" }],
    });
    await stack.up();
    await stack.refresh();
    assert.deepEqual([stack.warnings, await stack.hasChanges()], [[], false]);

    const { policies } = store.users.get(String(stack.outputs["accountId"])) ?? assert.fail();
    policies.clear();
    await stack.up({ driver: { ...reference, callTimeoutSeconds: 31 } });
    assert.equal(policies.size, 0);

    await stack.up({ rotation: { trigger: 1 } });
    await stack.destroy();
    assert.deepEqual([stack.warnings, [...store.users.keys()]], [[], users]);
  });
});
