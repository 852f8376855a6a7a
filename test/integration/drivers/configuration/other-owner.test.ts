import assert from "node:assert/strict";
import { startLocalPostgres } from "../../../../tools/local/postgres";
import type { LocalStore } from "../../../../tools/local/store-access";
import { administratorOf } from "../../../../tools/local/stores/administrator";
import { s3Client } from "../../../../tools/local/stores/clients";
import { withEnvironment } from "../../../support/environment";
import { assertCode, errorWith } from "../../../support/errors";
import { Lifecycle, printed, type Properties } from "../../../support/lifecycle";
import { PostgresContents, query } from "../../../support/drivers/postgres-query";
import {
  bucketAccessProvider,
  bucketProvider,
  deploymentAccessProvider,
  deploymentProvider,
} from "../../../support/providers";
import { beginRun, closeConnections } from "../../../support/run";
import { driverReference } from "../../../support/settings";
import { keyOf } from "../../../support/stores/probes";
import { startStoreOrSkip } from "../../../support/stores/start-or-skip";
import { startStoreDriver, type StoreDriver } from "../../../support/stores/store-driver";

const bucket = new Lifecycle(bucketProvider);
const access = new Lifecycle(bucketAccessProvider);
const otherOwner = errorWith("OtherOwner", "belongs to another owner");
const expiry = { lifecycleRules: [{ id: "all", expirationDays: 1 }] };

/** Starts an update in which a resource is unchanged. */
async function keep(resource: Lifecycle, outputs: Properties, program: Properties): Promise<void> {
  beginRun();
  assert.equal(
    (await resource.diff(outputs, (await resource.check(outputs, program)).inputs)).changes,
    false,
  );
}

async function assertDeletedAsGone(resource: Lifecycle, outputs: Properties): Promise<void> {
  beginRun();
  assertCode(
    (await printed(() => resource.delete(outputs))).join("\n"),
    "OtherOwner",
    /nothing was changed/i,
  );
}

describe("a name that another stack has taken after an administrator freed it", function () {
  this.timeout(120_000);

  describe("on MinIO", () => {
    let store: LocalStore, server: StoreDriver;
    const running: { stop(): Promise<void> }[] = [];
    before(async function () {
      running.unshift((store = await startStoreOrSkip(this, "minio")));
      running.unshift((server = await startStoreDriver(store)));
    });
    beforeEach(beginRun);
    after(async () => {
      await closeConnections();
      for (const each of running) await each.stop();
    });

    const driverOf = (seed: string, contract: Properties = {}): Properties => ({
      ...driverReference(server.endpoint, { seed, driverName: "s3.pulumi-cosi.dev", callTimeoutSeconds: 60 }),
      ...contract,
    });
    const bucketOf = (seed: string, name: string, more: Properties = {}): Properties => ({
      driver: driverOf(seed),
      logicalName: name,
      name,
      deletionPolicy: "Delete",
      parameters: { emptyOnDelete: "true" },
      ...more,
    });
    const accessOf = (seed: string, name: string, more: Properties = {}): Properties => ({
      driver: driverOf(seed),
      logicalName: "app",
      bucketName: name,
      bucketId: name,
      ...more,
    });
    const users = () => administratorOf(store).users();

    async function giveToProduction(name: string): Promise<void> {
      await s3Client(store).deleteBucket({ Bucket: name });
      beginRun();
      await bucket.create(bucketOf("production", name));
      await s3Client(store).putObject({ Bucket: name, Key: "orders", Body: "orders" });
      beginRun();
    }

    async function assertUntouched(Bucket: string): Promise<void> {
      const s3 = s3Client(store);
      assert.equal((await s3.listObjectsV2({ Bucket })).KeyCount, 1);
      await assert.rejects(s3.getBucketLifecycleConfiguration({ Bucket }), {
        name: "NoSuchLifecycleConfiguration",
      });
    }

    for (const [state, forgotten] of [
      ["current", {}],
      ["unrecorded", { __store: undefined }],
    ] as const) {
      it(`[DATA-011] gets no settings, grant or delete from ${state} state`, async () => {
        const program = bucketOf("staging", state);
        const staging = { ...(await bucket.create(program)).outputs, ...forgotten };
        const key = (await access.create(accessOf("staging", state))).outputs;
        await giveToProduction(state);
        const before = await users();

        await assert.rejects(bucket.update(staging, { ...program, settings: expiry }), otherOwner);
        await keep(bucket, staging, program);
        await assert.rejects(access.create(accessOf("staging", state, { logicalName: "new" })), otherOwner);
        assert.deepEqual(await users(), before);

        beginRun();
        await access.delete(key);
        assert.deepEqual(
          await users(),
          before.filter((user) => user !== key["accountId"]),
        );
        assert.ok(before.includes(String(key["accountId"])));
        await assertDeletedAsGone(bucket, staging);
        await assertUntouched(state);
      });
    }

    it("counts as missing in a refresh, so that the next update repairs no drift", async () => {
      const program = bucketOf("staging", "drift", { settings: expiry });
      const { outputs } = await bucket.create(program);
      await giveToProduction("drift");
      let refreshed: Properties = {};
      await printed(async () => (refreshed = (await bucket.read(outputs)).outputs));
      assert.equal(refreshed["bucketMissing"], true);
      await assert.rejects(bucket.update(refreshed, program), otherOwner);
      await assertUntouched("drift");
    });

    it("is not added to a key as an additional bucket", async () => {
      const program = bucketOf("staging", "extra");
      const { outputs } = await bucket.create(program);
      await bucket.create(bucketOf("staging", "main"));
      const key = (await access.create(accessOf("staging", "main"))).outputs;
      await giveToProduction("extra");
      await keep(bucket, outputs, program);
      const additionalBuckets = [{ bucketName: "extra", bucketId: "extra" }];
      await assert.rejects(
        access.update(key, accessOf("staging", "main", { additionalBuckets })),
        otherOwner,
      );
      await assert.rejects(s3Client(keyOf(key)).listObjectsV2({ Bucket: "extra" }), {
        name: "AccessDenied",
      });
    });

    for (const [contract, driverName] of [
      ["cosi-2020-07", "cosi/s3.pulumi-cosi.dev"],
      ["cosi-2020-02", "s3.pulumi-cosi.dev"],
    ] as const) {
      it(`is not deleted through ${contract}, which leaves no key behind`, async () => {
        const before = await users();
        const driver = driverOf("staging", { contract, driverName });
        const { outputs } = await bucket.create(bucketOf("staging", contract, { driver, protocol: "S3" }));
        await giveToProduction(contract);
        await assertDeletedAsGone(bucket, outputs);
        await assertUntouched(contract);
        assert.deepEqual(await users(), before);
      });
    }

    it("keeps the other stack's account of the same name", async () => {
      await bucket.create(bucketOf("platform", "shared"));
      beginRun();
      const { outputs } = await access.create(accessOf("staging", "shared", { name: "uploader" }));
      const accountId = String(outputs["accountId"]);
      await server.client.revoke("shared", accountId);
      beginRun();
      await access.create(accessOf("production", "shared", { name: "uploader" }));
      await assertDeletedAsGone(access, outputs);
      assert.ok((await users()).includes(accountId));
    });

    it("can be adopted, configured and accessed on purpose", async () => {
      await bucket.create(bucketOf("production", "adopted"));
      beginRun();
      const driver = driverOf("staging");
      await bucket.create({
        driver,
        logicalName: "theirs",
        existingBucketId: "adopted",
        settings: { versioning: true },
      });
      const { outputs } = await access.create(accessOf("staging", "adopted"));
      assert.equal((await s3Client(store).getBucketVersioning({ Bucket: "adopted" })).Status, "Enabled");
      assert.ok((await users()).includes(String(outputs["accountId"])));
    });

    it("is still deleted by its owner after the Driver was renamed", async () => {
      const { outputs } = await bucket.create(bucketOf("first", "renamed"));
      beginRun();
      const updated = await bucket.update(outputs, bucketOf("second", "renamed"));
      beginRun();
      await bucket.delete(updated);
      assert.ok(!(await administratorOf(store).buckets()).includes("renamed"));
    });
  });

  it("[DATA-011] gets no grant or delete on PostgreSQL", async () => {
    const postgres = await startLocalPostgres();
    const [database, login] = [new Lifecycle(deploymentProvider), new Lifecycle(deploymentAccessProvider)];
    const driverOf = (seed: string) => ({
      command: ["deployment-driver-postgres"],
      contract: "deployment.v1alpha1",
      driverName: "postgres.pulumi-cosi.dev",
      seed,
    });
    const shop = (seed: string) => ({
      driver: driverOf(seed),
      logicalName: "shop",
      name: "shop",
      deletionPolicy: "Delete",
    });
    try {
      await withEnvironment(postgres.environment, async () => {
        const contents = await PostgresContents.of(postgres);
        beginRun();
        const { outputs } = await database.create(shop("staging"));
        await query(postgres, "DROP DATABASE shop");
        for (const role of await contents.roles()) await query(postgres, `DROP ROLE "${role}"`);
        beginRun();
        await database.create(shop("production"));

        await keep(database, outputs, shop("staging"));
        const app = {
          driver: driverOf("staging"),
          logicalName: "app",
          deploymentName: "shop",
          deploymentId: "shop",
        };
        await assert.rejects(login.create(app), otherOwner);
        await assertDeletedAsGone(database, outputs);
        assert.deepEqual([await contents.databases(), await contents.logins()], [["shop"], []]);
      });
    } finally {
      await closeConnections();
      await postgres.stop();
    }
  });
});
