import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import type { AdminAccess, LocalStore, StoreAccess } from "../../../tools/local/store-access";
import { s3Client } from "../../../tools/local/stores/clients";
import { garageCall } from "../../../tools/local/stores/garage";
import { lowerHashCost } from "../../../tools/local/stores/garage-token";
import { Lifecycle, type Properties } from "../../support/lifecycle";
import { bucketProvider } from "../../support/providers";
import { beginRun, closeConnections } from "../../support/run";
import {
  deleteStages,
  GarageProxy,
  type DeleteStage,
  type GarageBucketInfo,
} from "../../support/sequences/stores/garage-proxy";
import { driverReference } from "../../support/settings";
import { startStoreOrSkip } from "../../support/stores/start-or-skip";
import { startStoreDriver, type StoreDriver } from "../../support/stores/store-driver";

/** What the driver's README requires of a token. */
const scope = [
  ...["CreateBucket", "GetBucketInfo", "UpdateBucket", "DeleteBucket"],
  ...["CreateKey", "ListKeys", "GetKeyInfo", "UpdateKey", "DeleteKey", "AllowBucketKey", "DenyBucketKey"],
];

describe("a delete on Garage, where a bucket can outlive its name", () => {
  const buckets = new Lifecycle(bucketProvider);
  const servers: { stop(): Promise<void> }[] = [];
  let store: LocalStore, admin: AdminAccess, proxy: GarageProxy;
  /** Two processes of one driver. */
  let first: StoreDriver, second: StoreDriver;
  /** The requests of the first process that fail before they reach Garage. */
  let refused: RegExp | undefined;
  let name: string, bucketId: string, state: Properties;
  let count = 0;

  before(async function () {
    store = await startStoreOrSkip(this, "garage");
    servers.unshift(store);
    admin = store.admin ?? assert.fail();
    proxy = await GarageProxy.start(admin);
    const { secretToken: token } = await call<{ secretToken: string }>("CreateAdminToken", { scope });
    lowerHashCost(store.folder, token);
    const scoped = { ...store, admin: { endpoint: proxy.endpoint, token } };
    first = await startStoreDriver(scoped, {
      actionFor: ({ url }) => (refused?.test(url) ? "refuse" : "pass"),
    });
    servers.unshift(first);
    second = await startStoreDriver(scoped);
    servers.unshift(second);
  });
  after(async () => {
    await closeConnections();
    for (const server of servers) await server.stop();
  });

  beforeEach(async () => {
    name = `photos-${++count}`;
    refused = undefined;
    proxy.stopsDeletesAfter = undefined;
    proxy.failure = { status: 503, code: "ServiceUnavailable" };
    state = await create("ours");
    bucketId = await idOf(name);
  });

  const call = <T>(operation: string, body?: object) => garageCall<T>(admin, operation, body);
  const idOf = async (alias: string) =>
    (await call<GarageBucketInfo>(`GetBucketInfo?globalAlias=${alias}`)).id;
  const exists = async (id = bucketId) =>
    (await call<GarageBucketInfo[]>("ListBuckets")).some((each) => each.id === id);
  const ownershipKeys = async () =>
    (await call<{ id: string; name: string }[]>("ListKeys")).filter((key) =>
      key.name.startsWith(`cosi-bucket:${name} `),
    );

  /** @param seed - identifies the stack. */
  async function create(seed: string, deletionPolicy = "Delete"): Promise<Properties> {
    beginRun();
    const driver = driverReference(second.endpoint, {
      driverName: "s3.pulumi-cosi.dev",
      callTimeoutSeconds: 60,
      seed,
    });
    const settings = { emptyOnDelete: true };
    return (await buckets.create({ driver, logicalName: "photos", name, deletionPolicy, settings })).outputs;
  }

  /** Deletes the resource, through the second process. */
  async function remove(outputs = state): Promise<void> {
    beginRun();
    await buckets.delete(outputs);
  }

  /** Leaves the bucket to a later call, as a run that was killed does. */
  async function interruptDelete(after: DeleteStage): Promise<void> {
    proxy.stopsDeletesAfter = after;
    await assert.rejects(first.client.delete(name), /UNAVAILABLE/);
    proxy.stopsDeletesAfter = undefined;
    assert.equal(await exists(), true);
  }

  /** Gives a key of the administrator access to the bucket. */
  async function client() {
    const key = await call<StoreAccess>("CreateKey", { name: "application" });
    const permissions = { read: true, write: true };
    await call("AllowBucketKey", { bucketId, accessKeyId: key.accessKeyId, permissions });
    return s3Client({ ...store, accessKeyId: key.accessKeyId, secretAccessKey: key.secretAccessKey });
  }

  async function assertDeleted(): Promise<void> {
    assert.deepEqual([await exists(), await ownershipKeys()], [false, []]);
  }

  async function assertKeptAndNamed(reason: string): Promise<void> {
    const keys = await ownershipKeys();
    await assert.rejects(remove(), new RegExp(`Garage still has it as bucket ${bucketId}, but ${reason}`));
    assert.deepEqual([await exists(), await ownershipKeys()], [true, keys]);
  }

  for (const stage of deleteStages) {
    it(`is completed by its retry if Garage stopped after the ${stage}`, async () => {
      proxy.stopsDeletesAfter = stage;
      await remove();
      assert.ok(proxy.interrupted.has(bucketId));
      await assertDeleted();
    });

    it(`is completed by another process if Garage stopped after the ${stage}`, async () => {
      await interruptDelete(stage);
      await remove();
      await assertDeleted();
    });
  }

  it("of a rejected create is completed by the create's retry, which reports the rejection", async () => {
    await remove();
    proxy.stopsDeletesAfter = "rights";
    const Rules = [
      { ID: "old", Status: "Enabled", Filter: { Tag: { Key: "a", Value: "b" } }, Expiration: { Days: 1 } },
    ];
    const attempt = () => first.client.create(name, { bucketLifecycle: JSON.stringify({ Rules }) });
    await assert.rejects(attempt(), /UNAVAILABLE/);
    bucketId = await idOf(name);
    await assert.rejects(attempt(), /INVALID_ARGUMENT.*Garage has no object tags/);
    await assertDeleted();
  });

  it("does not take Garage's NoSuchBucket for success", async () => {
    proxy.stopsDeletesAfter = "aliases";
    proxy.failure = { status: 404, code: "NoSuchBucket" };
    await first.client.delete(name);
    await assertDeleted();
  });

  it("fails, and can be repeated, if the bucket cannot be read by its ID", async () => {
    await interruptDelete("aliases");
    refused = /GetBucketInfo\?id=/;
    await assert.rejects(first.client.delete(name), /UNAVAILABLE/);
    await remove();
    await assertDeleted();
  });

  it("leaves a bucket alone that has taken the name since", async () => {
    await interruptDelete("aliases");
    const other = await call<GarageBucketInfo>("CreateBucket", { globalAlias: name });
    await remove();
    await assertDeleted();
    assert.equal(await idOf(name), other.id);
  });

  it("is not completed by another stack that uses the name", async () => {
    await interruptDelete("aliases");
    const theirs = await create("theirs");
    const theirId = await idOf(name);
    await remove(theirs);
    assert.deepEqual([await exists(theirId), await exists()], [false, true]);
    await remove();
    await assertDeleted();
  });

  it("keeps and names a bucket that has got an object or an upload since", async () => {
    await interruptDelete("rights");
    const s3 = await client();
    await s3.putObject({ Bucket: name, Key: "a", Body: "data" });
    await assertKeptAndNamed("it is not empty");
    await s3.deleteObject({ Bucket: name, Key: "a" });
    await s3.createMultipartUpload({ Bucket: name, Key: "b" });
    // Garage counts uploads in the background.
    const info = () => call<{ unfinishedUploads: number }>(`GetBucketInfo?id=${bucketId}`);
    while ((await info()).unfinishedUploads === 0) await pause(50);
    await assertKeptAndNamed("it has unfinished uploads");
  });

  it("keeps and names a bucket that has got an alias since", async () => {
    await interruptDelete("aliases");
    await call("AddBucketAlias", { bucketId, globalAlias: `${name}-kept` });
    await assertKeptAndNamed(`it has the alias ${name}-kept`);
  });

  it("keeps and names a bucket whose alias was removed after an attempt that did not reach Garage", async () => {
    refused = /DeleteBucket/;
    await assert.rejects(first.client.delete(name), /UNAVAILABLE/);
    await call("RemoveBucketAlias", { bucketId, globalAlias: name });
    await assertKeptAndNamed("its aliases or keys were changed");
  });

  it("keeps and names a bucket whose alias was moved, and follows its own advice", async () => {
    await call("RemoveBucketAlias", { bucketId, globalAlias: name });
    const other = await call<GarageBucketInfo>("CreateBucket", { globalAlias: name });
    await assertKeptAndNamed("its aliases or keys were changed");
    await call(`DeleteBucket?id=${other.id}`);
    await assertKeptAndNamed("its aliases or keys were changed");
    for (const key of await ownershipKeys()) await call(`DeleteKey?id=${key.id}`);
    await remove();
    assert.equal(await exists(), true);
  });

  it("ignores a retained bucket that was renamed to free the name", async () => {
    await remove(await create("ours", "Retain"));
    await call("AddBucketAlias", { bucketId, globalAlias: `${name}-old` });
    await call("RemoveBucketAlias", { bucketId, globalAlias: name });
    const successor = await create("ours");
    const successorId = await idOf(name);
    await remove(successor);
    assert.deepEqual([await exists(successorId), await exists()], [false, true]);
  });
});
