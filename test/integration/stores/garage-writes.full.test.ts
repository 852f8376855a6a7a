import assert from "node:assert/strict";
import type { LocalStore } from "../../../tools/local/store-access";
import { sampleOf } from "../../support/faults/sample";
import { failedResource, printed, wire } from "../../support/lifecycle";
import { beginRun } from "../../support/run";
import { ClusteredGarage, deleting, FailingGarage, remove } from "../../support/stores/failing-garage";
import { buckets } from "../../support/stores/garage-stack";
import { assertWorks, keyOf } from "../../support/stores/probes";
import { startStoreDriver } from "../../support/stores/store-driver";

describe("each write that Garage keeps but reports as failed", function () {
  this.timeout(600_000);
  const garage = new FailingGarage();

  /** Runs a scenario once for each of its writes, which takes effect and fails. Nothing may remain. */
  async function atEveryWrite(scenario: () => Promise<void>): Promise<string[]> {
    const failed: string[] = [];
    for (let position = 0; position === failed.length; position++) {
      let seen = 0;
      garage.partOf = (operation, request) => {
        if (seen++ !== position) return undefined;
        failed.push(operation);
        return () => garage.forward(request);
      };
      beginRun();
      await scenario();
      assert.deepEqual(
        await garage.admin.contents(),
        garage.initial,
        `after write ${position}, ${failed.at(-1)}`,
      );
    }
    return [...new Set(failed)].sort();
  }

  it("leaves nothing of a bucket and its key, whichever write fails", async () => {
    const failed = await atEveryWrite(async () => {
      const settings = { emptyOnDelete: true, quota: { maxObjects: 5 } };
      const { outputs } = await buckets.create({ ...garage.inputs(), settings });
      const access = garage.accessTo(garage.name);
      await access.up();
      await assertWorks(keyOf(access.outputs));
      const { buckets: all, keys } = await garage.admin.contents();
      assert.deepEqual(
        [all.length, keys.length],
        [garage.initial.buckets.length + 1, garage.initial.keys.length + 2],
      );
      await access.destroy();
      await remove(outputs);
    });
    assert.deepEqual(failed, [
      ...["AddBucketAlias", "AllowBucketKey", "CreateBucket", "CreateKey"],
      ...["DeleteBucket", "DeleteKey", "UpdateBucket", "UpdateKey"],
    ]);
  });

  it("leaves no key of an adoption or a transfer, whichever write fails", async () => {
    const failed = await atEveryWrite(async () => {
      await garage.admin.call("CreateBucket", { globalAlias: garage.name });
      const adopting = { driver: garage.driver(), logicalName: garage.name, existingBucketId: garage.name };
      const { outputs } = await buckets.create({ ...adopting, settings: { quota: { maxObjects: 5 } } });
      assert.deepEqual(await garage.admin.keyLabels(), garage.initial.keys);
      beginRun();
      const owned = await buckets.update(outputs, { ...adopting, ...deleting, takeOwnershipFrom: "none" });
      assert.equal((await garage.admin.keyLabels()).length, garage.initial.keys.length + 1);
      await remove(owned);
    });
    assert.ok(failed.includes("AllowBucketKey"));
  });
});

describe("an outage of one of two Garage nodes", () => {
  const garage = new ClusteredGarage(2);

  it("fails a grant, a revoke and a delete, and their retries leave nothing", async () => {
    const { client } = garage.server;
    await client.create("photos");
    const { accountId } = await client.grant("photos", "first");
    await garage.killOne();
    for (let attempt = 0; attempt < 2; attempt++) {
      await assert.rejects(client.grant("photos", "second"), /UNAVAILABLE/);
      await assert.rejects(client.revoke("photos", accountId), /UNAVAILABLE/);
      await assert.rejects(client.delete("photos"), /UNAVAILABLE/);
    }
    await garage.cluster.recover();
    await client.revoke("photos", accountId);
    await client.revoke("photos", (await client.grant("photos", "second")).accountId);
    await client.delete("photos");
    await garage.assertNothingRemains();
  });
});

describe("a node that returns after a create has failed without a quorum", function () {
  this.timeout(300_000);
  const garage = new ClusteredGarage(2);
  let requests = 0;
  const routes = {
    "the node that has the write": () => 0,
    "the node that has missed it": () => 1,
    "each node in turn": () => requests++ % 2,
    "each node for three requests": () => Math.floor(requests++ / 3) % 2,
    "the other node for each third request": () => Number(requests++ % 3 === 0),
  };

  const cases = Object.entries(routes).flatMap(([route, nextNode]) =>
    [true, false].map((retries) => ({ route, nextNode, retries })),
  );
  const sample = sampleOf("returning node", cases, ({ route, retries }) => [route, String(retries)]);

  for (const { route, nextNode, retries } of sample) {
    it(`leaves nothing unnamed after ${retries ? "a retry and " : ""}a destroy through ${route}`, async () => {
      garage.nextNode = () => 0;
      await garage.killOne();
      beginRun();
      let outputs = wire((await failedResource(buckets.create(garage.inputs(0.5)))).properties);
      await garage.cluster.recover();
      garage.nextNode = nextNode;
      beginRun();
      if (retries) outputs = await buckets.update(outputs, garage.inputs(60));
      else outputs = { ...outputs, driver: { ...(outputs["driver"] as object), retryBudgetSeconds: 60 } };
      const warnings = await printed(() => remove(outputs));

      const left = await garage.admin.call<{ id: string; name: string }[]>("ListKeys");
      // The driver cannot know of the key if two listings in a row go to the node that lacks it.
      if (!/has missed it|for three requests/.test(route)) assert.deepEqual(left, []);
      for (const { id, name } of left) {
        assert.ok(warnings.join().includes(`a key named "${name.replace(/ .*/, "")}" may remain`), name);
        await garage.admin.call(`DeleteKey?id=${id}`);
      }
      await garage.assertNothingRemains();
    });
  }
});

describe("an outage of one of three Garage nodes", () => {
  const garage = new ClusteredGarage(3);

  it("creates, rotates and deletes", async () => {
    await garage.killOne();
    beginRun();
    const { outputs } = await buckets.create(garage.inputs());
    const access = garage.access();
    await access.up();
    await access.up({ rotation: { trigger: "2" } });
    await assertWorks(keyOf(access.outputs));
    await access.destroy();
    beginRun();
    await buckets.delete(outputs);
    await garage.cluster.recover();
    await garage.assertNothingRemains();
  });

  it("revokes a key through a node that has missed the create", async () => {
    const { client } = garage.server;
    await garage.killOne();
    await client.create("photos");
    const { accountId } = await client.grant("photos", "app");
    await garage.cluster.recover();
    const { endpoint, admin } = garage.cluster.nodes.at(-1) ?? assert.fail();
    const late = await startStoreDriver({ endpoint, admin, region: "garage" } as LocalStore);
    try {
      await late.client.revoke("photos", accountId);
    } finally {
      await late.stop();
    }
    assert.deepEqual(await garage.admin.keyLabels(), ["cosi-bucket:photos"]);
    await client.delete("photos");
    await garage.assertNothingRemains();
  });
});
