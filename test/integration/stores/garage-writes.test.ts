import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import type { LocalStore, StoreAccess } from "../../../tools/local/store-access";
import { AccessStack } from "../../support/access-stack";
import { failedResource, printed, type Properties, wire } from "../../support/lifecycle";
import { beginRun, closeConnections } from "../../support/run";
import { forwardTo, StoreProxy, type StoreRequest } from "../../support/sequences/stores/store-proxy";
import { startGarageCluster, type GarageCluster } from "../../support/stores/garage-cluster";
import { buckets, GarageAdmin, garageDriver } from "../../support/stores/garage-stack";
import { assertWorks, keyOf } from "../../support/stores/probes";
import { skipIfUnavailable, startStoreOrSkip } from "../../support/stores/start-or-skip";
import { startStoreDriver, type StoreDriver } from "../../support/stores/store-driver";

const deleting = { deletionPolicy: "Delete", settings: { emptyOnDelete: true } };

describe("a call that Garage fails after it has written", () => {
  const servers: { stop(): Promise<void> }[] = [];
  let store: LocalStore, server: StoreDriver, admin: GarageAdmin;
  let name: string, initial: Awaited<ReturnType<GarageAdmin["contents"]>>;
  /** Returns the part of a write that Garage keeps before it responds with 503, or undefined if it succeeds. */
  let partOf: (operation: string, request: StoreRequest) => (() => Promise<unknown>) | undefined;
  let forward: ReturnType<typeof forwardTo>;
  let count = 0;

  before(async function () {
    servers.unshift((store = await startStoreOrSkip(this, "garage")));
    const direct = store.admin ?? assert.fail();
    admin = new GarageAdmin(direct);
    forward = forwardTo(direct.endpoint);
    const { endpoint } = await StoreProxy.start(async (request) => {
      const part =
        request.method === "POST" ? partOf(request.url.split(/[/?]/)[2] ?? "", request) : undefined;
      if (part === undefined) return forward(request);
      await part();
      return { status: 503, headers: {}, body: JSON.stringify({ code: "ServiceUnavailable" }) };
    }, true);
    servers.unshift((server = await startStoreDriver({ ...store, admin: { ...direct, endpoint } })));
  });
  after(async () => {
    await closeConnections();
    for (const running of servers) await running.stop();
  });
  beforeEach(async () => {
    name = `photos-${++count}`;
    partOf = () => undefined;
    initial = await admin.contents();
    beginRun();
  });

  const driver = () => garageDriver(server.endpoint);
  const inputs = () => ({ driver: driver(), logicalName: name, name, ...deleting });
  const accessTo = (bucketId: string) =>
    new AccessStack({ driver: driver(), logicalName: name, bucketName: bucketId, bucketId });
  const bodyOf = (request: StoreRequest) => JSON.parse(String(request.body)) as Record<string, object>;

  function failOnce(failing: string, part: (request: StoreRequest) => Promise<unknown>): void {
    partOf = (operation, request) => {
      if (operation !== failing) return undefined;
      partOf = () => undefined;
      return () => part(request);
    };
  }

  async function remove(outputs: Properties): Promise<void> {
    beginRun();
    await buckets.delete(outputs);
  }

  /** Runs a scenario once for each of its writes, which takes effect and fails. Nothing may remain. */
  async function atEveryWrite(scenario: () => Promise<void>): Promise<string[]> {
    const failed: string[] = [];
    for (let position = 0; position === failed.length; position++) {
      let seen = 0;
      partOf = (operation, request) => {
        if (seen++ !== position) return undefined;
        failed.push(operation);
        return () => forward(request);
      };
      beginRun();
      await scenario();
      assert.deepEqual(await admin.contents(), initial, `after write ${position}, ${failed.at(-1)}`);
    }
    return [...new Set(failed)].sort();
  }

  it("leaves nothing of a bucket and its key, whichever write fails", async () => {
    const failed = await atEveryWrite(async () => {
      const settings = { emptyOnDelete: true, quota: { maxObjects: 5 } };
      const { outputs } = await buckets.create({ ...inputs(), settings });
      const access = accessTo(name);
      await access.up();
      await assertWorks(keyOf(access.outputs));
      const { buckets: all, keys } = await admin.contents();
      assert.deepEqual([all.length, keys.length], [initial.buckets.length + 1, initial.keys.length + 2]);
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
      await admin.call("CreateBucket", { globalAlias: name });
      const adopting = { driver: driver(), logicalName: name, existingBucketId: name };
      const { outputs } = await buckets.create({ ...adopting, settings: { quota: { maxObjects: 5 } } });
      assert.deepEqual(await admin.keyLabels(), initial.keys);
      beginRun();
      const owned = await buckets.update(outputs, { ...adopting, ...deleting, takeOwnershipFrom: "none" });
      assert.equal((await admin.keyLabels()).length, initial.keys.length + 1);
      await remove(owned);
    });
    assert.ok(failed.includes("AllowBucketKey"));
  });

  it("completes a create that stopped before the bucket's key had rights", async () => {
    failOnce("CreateBucket", (request) =>
      admin.call("CreateBucket", { localAlias: { ...bodyOf(request)["localAlias"], allow: {} } }),
    );
    await remove((await buckets.create(inputs())).outputs);
    assert.deepEqual(await admin.contents(), initial);
  });

  it("names a bucket that nothing ties to the create, and keeps it", async () => {
    const older = await admin.call<{ id: string }>("CreateBucket", {});
    await pause(5);
    let nameless = "";
    failOnce(
      "CreateBucket",
      async () => ({ id: nameless } = await admin.call<{ id: string }>("CreateBucket", {})),
    );
    const warnings = await printed(async () => remove((await buckets.create(inputs())).outputs));
    assert.match(warnings.join("\n"), new RegExp(`Garage has ${nameless} from that time`));
    assert.deepEqual(await admin.bucketIds(), [...initial.buckets, older.id, nameless].sort());
  });

  it("deletes the empty bucket of a create that is abandoned", async () => {
    failOnce("AddBucketAlias", () => Promise.resolve());
    await assert.rejects(server.client.create(name), /UNAVAILABLE/);
    await server.client.delete(name);
    assert.deepEqual(await admin.contents(), initial);
  });

  it("does not claim a bucket that someone else creates under the name meanwhile", async () => {
    let foreign = "";
    failOnce("AddBucketAlias", async () => {
      ({ id: foreign } = await admin.call<{ id: string }>("CreateBucket", { globalAlias: name }));
    });
    await assert.rejects(buckets.create(inputs()), /not created by this driver/);
    assert.deepEqual((await admin.bucket(name)).keys, []);
    assert.deepEqual(await admin.contents(), { ...initial, buckets: [...initial.buckets, foreign].sort() });
  });

  it("gives the new key its rights if Garage stopped while it deleted the key before", async () => {
    const { outputs } = await buckets.create(inputs());
    const { id: bucketId } = await admin.bucket(name);
    const access = accessTo(name);
    await access.up();
    // The state has a secret that Garage does not know, so the next update resets the key.
    const { accessKeyId, secretAccessKey } = keyOf(access.outputs) as StoreAccess;
    access.outputs = JSON.parse(
      JSON.stringify(access.outputs).replaceAll(secretAccessKey, "0".repeat(64)),
    ) as Properties;
    await access.refresh();
    const permissions = { read: true, write: true };
    failOnce("DeleteKey", () => admin.call("DenyBucketKey", { bucketId, accessKeyId, permissions }));
    await access.up();
    await assertWorks(keyOf(access.outputs));
    await access.destroy();
    await remove(outputs);
    assert.deepEqual(await admin.contents(), initial);
  });
});

for (const size of [2, 3]) {
  describe(`a Garage cluster of ${size} nodes, of which one is down`, () => {
    let cluster: GarageCluster | undefined, server: StoreDriver | undefined;
    let admins: GarageAdmin[];

    before(async function () {
      cluster = await skipIfUnavailable(this, "garage", startGarageCluster(size));
      const [{ endpoint, admin } = assert.fail()] = cluster.nodes;
      server = await startStoreDriver({ endpoint, admin, region: "garage" } as LocalStore);
      admins = cluster.nodes.map((node) => new GarageAdmin(node.admin));
    });
    after(async () => {
      await closeConnections();
      await server?.stop();
      await cluster?.stop();
    });

    const driver = (budget?: number) => garageDriver(server?.endpoint ?? "", "ours", budget);
    const inputs = (budget?: number) => ({
      driver: driver(budget),
      logicalName: "photos",
      name: "photos",
      ...deleting,
    });
    const newAccess = () =>
      new AccessStack({ driver: driver(), logicalName: "app", bucketName: "photos", bucketId: "photos" });
    const killOne = () => cluster?.nodes.at(-1)?.kill();

    async function assertNothingRemains(): Promise<void> {
      assert.deepEqual(await admins[0]?.contents(), { buckets: [], keys: [] });
      for (const admin of admins) {
        while (!isDeepStrictEqual(await admin.contents(), { buckets: [], keys: [] })) {
          await cluster?.synchronize();
          await pause(500);
        }
      }
    }

    if (size === 3) {
      it("creates, rotates and deletes", async () => {
        await killOne();
        beginRun();
        const { outputs } = await buckets.create(inputs());
        const access = newAccess();
        await access.up();
        await access.up({ rotation: { trigger: "2" } });
        await assertWorks(keyOf(access.outputs));
        await access.destroy();
        beginRun();
        await buckets.delete(outputs);
        await cluster?.recover();
        await assertNothingRemains();
      });

      it("revokes a key through a node that has missed the create", async () => {
        const { client } = server ?? assert.fail();
        await killOne();
        await client.create("photos");
        const { accountId } = await client.grant("photos", "app");
        await cluster?.recover();
        const { endpoint, admin } = cluster?.nodes.at(-1) ?? assert.fail();
        const late = await startStoreDriver({ endpoint, admin, region: "garage" } as LocalStore);
        try {
          await late.client.revoke("photos", accountId);
        } finally {
          await late.stop();
        }
        assert.deepEqual(await admins[0]?.keyLabels(), ["cosi-bucket:photos"]);
        await client.delete("photos");
        await assertNothingRemains();
      });
      return;
    }

    it("has one bucket after a failed create and its retry, and nothing after the delete", async () => {
      await killOne();
      beginRun();
      const failure = await failedResource(buckets.create(inputs(2)));
      assert.deepEqual(await admins[0]?.contents(), { buckets: [], keys: ["cosi-bucket:photos"] });
      await cluster?.recover();
      beginRun();
      const outputs = await buckets.update(wire(failure.properties), inputs());
      assert.equal((await admins[0]?.bucketIds())?.length, 1);
      beginRun();
      await buckets.delete(outputs);
      await assertNothingRemains();
    });

    it("fails a grant, a revoke and a delete, and their retries leave nothing", async () => {
      const { client } = server ?? assert.fail();
      await client.create("photos");
      const { accountId } = await client.grant("photos", "first");
      await killOne();
      for (let attempt = 0; attempt < 2; attempt++) {
        await assert.rejects(client.grant("photos", "second"), /UNAVAILABLE/);
        await assert.rejects(client.revoke("photos", accountId), /UNAVAILABLE/);
        await assert.rejects(client.delete("photos"), /UNAVAILABLE/);
      }
      await cluster?.recover();
      await client.revoke("photos", accountId);
      await client.revoke("photos", (await client.grant("photos", "second")).accountId);
      await client.delete("photos");
      await assertNothingRemains();
    });
  });
}
