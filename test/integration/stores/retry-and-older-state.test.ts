import assert from "node:assert/strict";
import type { S3 } from "@aws-sdk/client-s3";
import { ownerOf } from "../../../provider/contracts/metadata";
import { startPostgres } from "../../../tools/local/postgres";
import type { LocalStore } from "../../../tools/local/store-access";
import { administratorOf } from "../../../tools/local/stores/administrator";
import { s3Client } from "../../../tools/local/stores/clients";
import { startFaultProxy } from "../../drivers/s3/support/fault-proxy";
import { withEnvironment } from "../../support/environment";
import { Lifecycle, printed, type Properties } from "../../support/lifecycle";
import { bucketProvider, deploymentProvider } from "../../support/providers";
import { beginRun, closeConnections } from "../../support/run";
import { driverReference } from "../../support/settings";
import { startStoreOrSkip } from "../../support/stores/start-or-skip";
import { startStoreDriver, type StoreDriver } from "../../support/stores/store-driver";

/** One update, which remembers nothing of the earlier ones. */
function inNewRun<T>(action: () => Promise<T>): Promise<T> {
  beginRun();
  return action();
}

describe("a retry, a revert and an older state [DATA-016]", function () {
  this.timeout(120_000);
  const servers: { stop(): Promise<void> }[] = [];
  async function started<T extends (typeof servers)[number]>(starting: Promise<T>): Promise<T> {
    const server = await starting;
    servers.unshift(server);
    return server;
  }
  after(async () => {
    await closeConnections();
    for (const server of servers) await server.stop();
  });

  const bucket = new Lifecycle(bucketProvider);
  const through = ({ endpoint }: StoreDriver, seed = "seed") =>
    driverReference(endpoint, { driverName: "s3.pulumi-cosi.dev", callTimeoutSeconds: 60, seed });
  let store: LocalStore, server: StoreDriver, name: string;
  let count = 0;
  beforeEach(() => (name = `photos-${++count}`));

  const owner = (deletionPolicy: string, logicalName = "photos") => ({
    driver: through(server),
    logicalName,
    name,
    deletionPolicy,
    settings: { emptyOnDelete: true },
  });
  const create = (inputs: Properties) => inNewRun(async () => (await bucket.create(inputs)).outputs);
  const update = (state: Properties, inputs: Properties) => inNewRun(() => bucket.update(state, inputs));
  const exists = async (at = store) => (await administratorOf(at).buckets()).includes(name);

  /** Removes a resource from a program whose other resources are unchanged, and returns the warnings. */
  async function remove(state: Properties, ...kept: [state: Properties, inputs: Properties][]) {
    beginRun();
    for (const [olds, news] of kept) await bucket.diff(olds, (await bucket.check(olds, news)).inputs);
    return (await printed(() => bucket.delete(state))).join("\n");
  }

  for (const kind of ["garage", "minio"] as const) {
    describe(`on ${kind}`, () => {
      before(async function () {
        store = await started(startStoreOrSkip(this, kind));
        server = await started(startStoreDriver(store));
      });

      it("retains a bucket that a later state set to Retain", async () => {
        const older = await create(owner("Delete"));
        const later = await update(older, owner("Retain"));
        assert.match(await remove(older), /\[RetainedAtStore\] .* was set to "Retain"\./);
        await remove(later);
        assert.match(await remove(older), /\[RetainedAtStore\] .*its resource was removed/);
        assert.equal(await exists(), true);
      });

      it("deletes a bucket whose policy returned to Delete, in place or with a new resource", async () => {
        await remove(await update(await create(owner("Retain")), owner("Delete")));
        assert.equal(await exists(), false);
        await remove(await create(owner("Retain")));
        await remove(await create(owner("Delete")));
        assert.equal(await exists(), false);
      });

      if (kind === "minio") describe("with objects", withObjects);
      if (kind === "minio") describe("at the limit of 50 tags", atTagLimit);
    });
  }

  function atTagLimit(): void {
    /** Another tool uses the room that the record leaves. */
    async function fillTags(): Promise<void> {
      const s3 = s3Client(store);
      const { TagSet = [] } = await s3.getBucketTagging({ Bucket: name });
      const tags = TagSet.filter(({ Key }) => Key !== "cosi-origin");
      while (tags.length < 50) tags.push({ Key: `tag-${tags.length}`, Value: "value" });
      await s3.putBucketTagging({ Bucket: name, Tagging: { TagSet: tags } });
    }

    it("retains a bucket that a later state set to Retain, and deletes it after a return to Delete", async () => {
      const older = await create(owner("Delete"));
      await fillTags();
      const later = await update(older, owner("Retain"));
      assert.match(await remove(older), /\[RetainedAtStore\] .* was set to "Retain"\./);
      assert.doesNotMatch(await remove(later), /PolicyNotRecorded/);
      assert.match(await remove(older), /\[RetainedAtStore\] .*its resource was removed/);
      assert.equal((await s3Client(store).getBucketTagging({ Bucket: name })).TagSet?.length, 50);
      await remove(await create(owner("Delete")));
      assert.equal(await exists(), false);
    });

    it("retains data that is older than its resource", async () => {
      await remove(await create({ ...owner("Retain"), settings: undefined }));
      await s3Client(store).putObject({ Bucket: name, Key: "a", Body: "data" });
      await fillTags();
      const output = await remove(await create(owner("Delete")));
      assert.equal(await exists(), true);
      assert.match(output, /\[RetainedAtStore\] .*had data before/);
    });
  }

  function withObjects(): void {
    let s3: S3, state: Properties;
    const assertIntact = async () => {
      assert.equal(await (await s3.getObject({ Bucket: name, Key: "a" })).Body?.transformToString(), "data");
    };
    beforeEach(async () => {
      s3 = s3Client(store);
      state = await create(owner("Delete"));
      await s3.putObject({ Bucket: name, Key: "a", Body: "data" });
    });

    for (const address of ["the same", "another"]) {
      it(`retains a bucket that a second Driver adopts at ${address} address, in every later run`, async () => {
        const { endpoint } = address === "another" ? await started(startFaultProxy(store.endpoint)) : store;
        const driver = through(await started(startStoreDriver({ ...store, endpoint })), "second");
        const inputs = { driver, logicalName: "adopter", existingBucketId: name };
        // The first update failed before it removed the old resource.
        const adopter = await create(inputs);
        assert.match(await remove(state, [adopter, inputs]), /another resource now uses it/);
        await assertIntact();
        assert.match(await remove(state), /RetainedAtStore/);
        await assertIntact();
      });
    }

    it("deletes a bucket although the program has one of the same name in another store", async function () {
      const other = await started(startStoreOrSkip(this, "minio"));
      const inputs = {
        ...owner("Retain", "copy"),
        driver: through(await started(startStoreDriver(other)), "b"),
      };
      assert.equal(await remove(state, [await create(inputs), inputs]), "");
      assert.deepEqual([await exists(), await exists(other)], [false, true]);
    });

    for (const [title, acquire] of [
      [
        "takes it from another stack",
        () => ({
          name: undefined,
          existingBucketId: name,
          takeOwnershipFrom: ownerOf({ seed: "seed" }),
          driver: through(server, "new"),
        }),
      ],
      ["returns to it", () => ({})],
    ] as const) {
      it(`purges a retained bucket only with protectData: false if a new resource ${title}`, async () => {
        await remove(await update(state, owner("Retain")));
        const inputs = { ...owner("Delete"), ...acquire() };
        assert.match(await remove(await create(inputs)), /\[RetainedAtStore\] .*had data before/);
        // Without emptyOnDelete, the user must not be asked to empty the bucket either.
        assert.match(await remove(await create({ ...inputs, settings: undefined })), /\[RetainedAtStore\]/);
        await assertIntact();
        await remove(await update(await create(inputs), { ...inputs, protectData: false }));
        assert.equal(await exists(), false);
      });
    }

    it("restores the expiry that a reverted second resource has widened", async () => {
      const expiring = (prefix: string) => ({
        lifecycleRules: [{ id: "expire", prefix, expirationDays: 1 }],
      });
      const inputs = { ...owner("Delete"), settings: expiring("tmp/") };
      const kept = await update(state, inputs);
      const second = await create({ ...owner("Delete", "renamed"), settings: expiring("t") });
      await remove(second, [kept, inputs]);
      const { Rules = [] } = await s3.getBucketLifecycleConfiguration({ Bucket: name });
      assert.deepEqual(
        Rules.map(({ Filter }) => Filter?.Prefix),
        ["tmp/"],
      );
    });

    it("retains a bucket that was created again under Retain", async () => {
      await remove(state);
      await create(owner("Retain"));
      await s3.putObject({ Bucket: name, Key: "a", Body: "data" });
      assert.match(await remove(state), /RetainedAtStore/);
      await assertIntact();
    });

    it("records the remaining owner's policy when a rename without an alias is reverted", async () => {
      await remove(await create(owner("Retain", "renamed")), [state, owner("Delete")]);
      await assertIntact();
      await remove(state);
      assert.equal(await exists(), false);
    });

    it("removes a Retain bucket with a warning if the store is unreachable", async () => {
      const retained = await update(state, owner("Retain"));
      const proxy = await startFaultProxy(store.endpoint);
      const unreachable = await started(startStoreDriver({ ...store, endpoint: proxy.endpoint }));
      await proxy.stop();
      assert.match(await remove({ ...retained, driver: through(unreachable) }), /\[PolicyNotRecorded\]/);
      await assertIntact();
    });
  }

  it("retains a database that a later state set to Retain", async () => {
    const { environment } = await started(startPostgres());
    const database = new Lifecycle(deploymentProvider);
    const driver = {
      command: ["deployment-driver-postgres"],
      contract: "deployment.v1alpha1",
      driverName: "postgres.pulumi-cosi.dev",
      seed: "seed",
    };
    const inputs = (deletionPolicy: string, seed = "seed") => ({
      logicalName: "shop",
      name: "shop",
      driver: { ...driver, seed },
      deletionPolicy,
    });
    const createAsOtherStack = () => inNewRun(() => database.create(inputs("Delete", "other")));
    await withEnvironment(environment, async () => {
      const { outputs: older } = await inNewRun(() => database.create(inputs("Delete")));
      const later = await inNewRun(() => database.update(older, inputs("Retain")));
      await inNewRun(() => database.delete(later));
      assert.match((await inNewRun(() => printed(() => database.delete(older)))).join(), /RetainedAtStore/);
      await assert.rejects(createAsOtherStack(), /BucketAlreadyExists/);
      const { outputs: again } = await inNewRun(() => database.create(inputs("Delete")));
      await inNewRun(() => database.delete(again));
      await createAsOtherStack();
    });
  });
});
