import assert from "node:assert/strict";
import type { S3 } from "@aws-sdk/client-s3";
import { StoreGuard } from "../../../drivers/common/calls/store-guard";
import { createLog } from "../../../drivers/common/log";
import { readDriverConfig } from "../../../drivers/s3/config";
import { createDriver, type Driver } from "../../../drivers/s3/core/driver";
import { RecentWrites } from "../../../drivers/s3/core/recent-writes";
import { storeProbe } from "../../../drivers/s3/store-probe";
import { driverEnvironment, type LocalStore, type StoreAccess } from "../../../tools/local/store-access";
import { s3Client } from "../../../tools/local/stores/clients";
import { startFakeStore } from "../../drivers/s3/support/fake-store";
import { asOwner, configure, expiry, outcomeOf } from "../../drivers/s3/support/plain-calls";
import { Lifecycle } from "../../support/lifecycle";
import { bucketProvider } from "../../support/providers";
import { beginRun, closeConnections } from "../../support/run";
import { runInventory } from "../../support/stores/inventory";
import { s3OnlyKey } from "../../support/stores/s3-only-key";
import { startStoreOrSkip } from "../../support/stores/start-or-skip";

const NONE = new Map<string, string>();
const EMPTYING = new Map([["emptyOnDelete", "true"]]);

for (const name of ["minio", "ceph", "garage"] as const) {
  describe(`the s3 backend on ${name}, with a key that has only S3 permissions`, function () {
    this.timeout(120_000);
    const hasTags = name !== "garage";
    let store: LocalStore | undefined;
    let key: StoreAccess;
    let s3: S3;
    let driver: Driver;

    const environment = (S3_DRIVER_BACKEND = "s3") => ({ ...driverEnvironment(key), S3_DRIVER_BACKEND });
    const configOf = (backend?: string) => readDriverConfig(environment(backend)).store;
    const log = createLog("error", () => undefined);
    const start = (backend?: string) =>
      createDriver("s3.test.dev", configOf(backend), log, new RecentWrites(0));
    const names = async () => ((await s3.listBuckets()).Buckets ?? []).map(({ Name }) => Name);
    const upload = (Bucket: string) => s3.putObject({ Bucket, Key: "tmp/a", Body: "data" });
    const remove = (bucket: string) => outcomeOf(asOwner("aa", bucket, () => driver.buckets.delete(bucket)));
    const expiryOf = async (Bucket: string) =>
      (await s3.getBucketLifecycleConfiguration({ Bucket })).Rules?.map((rule) => rule.Expiration?.Days);

    before(async function () {
      store = await startStoreOrSkip(this, name);
      key = await s3OnlyKey(store);
      s3 = s3Client(key);
    });
    beforeEach(() => (driver = start()));
    after(() => store?.stop());

    it("creates and configures a bucket, and deletes it once it is empty", async () => {
      await driver.buckets.create("photos", NONE, "aa");
      await configure(driver, "photos", expiry(7));
      assert.deepEqual(await expiryOf("photos"), [7]);
      await upload("photos");
      driver = start();
      assert.match(await remove("photos"), /^failed-precondition: it is not empty/);
      await s3.deleteObject({ Bucket: "photos", Key: "tmp/a" });
      assert.equal(await remove("photos"), "ok");
      assert.ok(!(await names()).includes("photos"));
      assert.equal(await remove("photos"), "ok");
    });

    it("does not take an existing bucket for a new one, even if it is empty [DATA-003]", async () => {
      await s3.createBucket({ Bucket: "theirs" });
      const outcome = await outcomeOf(driver.buckets.create("theirs", EMPTYING, "aa"));
      assert.match(outcome, /^failed-precondition: it already exists, and no ownership record/);
      await upload("theirs");
      assert.match(await remove("theirs"), /^failed-precondition/);
      assert.equal((await s3.listObjectsV2({ Bucket: "theirs" })).KeyCount, 1);
    });

    it("expires objects in a bucket without a record only for a caller that adopts it [DATA-011]", async () => {
      await s3.createBucket({ Bucket: "replaced" });
      const asCreator = (days: number) =>
        outcomeOf(asOwner("aa", "replaced", () => configure(driver, "replaced", expiry(days))));
      await configure(driver, "replaced", expiry(7));
      assert.match(await asCreator(1), /^invalid-argument.*adopt it with existingBucketId "replaced"/);
      assert.deepEqual(await expiryOf("replaced"), [7]);
      assert.equal(await asCreator(30), "ok");
      assert.deepEqual(await expiryOf("replaced"), [30]);
    });

    if (hasTags) {
      it("records the owner, who can repeat the create and empty the bucket [DATA-011]", async () => {
        await driver.buckets.create("scratch", EMPTYING, "aa");
        await upload("scratch");
        driver = start();
        await driver.buckets.create("scratch", EMPTYING, "aa");
        assert.match(await outcomeOf(driver.buckets.create("scratch", EMPTYING, "bb")), /another owner/);
        await asOwner("aa", "scratch", () => configure(driver, "scratch", expiry(1)));
        assert.equal(await remove("scratch"), "ok");
        assert.ok(!(await names()).includes("scratch"));
      });
    } else {
      it("rejects everything that needs a record [DATA-012]", async () => {
        const noTags = /^(invalid-argument|failed-precondition).*has no bucket tags/;
        assert.match(await outcomeOf(driver.buckets.create("scratch", EMPTYING, "aa")), noTags);
        assert.ok(!(await names()).includes("scratch"));
        await driver.buckets.create("scratch", NONE, "aa");
        for (const settings of [{ emptyOnDelete: true }, { tags: { team: "shop" } }])
          assert.match(await outcomeOf(configure(start(), "scratch", settings)), noTags);
        await configure(driver, "scratch", { emptyOnDelete: false });
        for (const each of [driver, start()]) await configure(each, "scratch", { tags: {} });
        assert.match(await outcomeOf(start().buckets.transfer("scratch", "bb", "")), noTags);
        assert.match(await outcomeOf(driver.buckets.create("scratch", NONE, "aa")), /no ownership record/);
      });
    }

    it("finds its bucket after the key has changed, but not at another address [DATA-011]", async () => {
      await driver.buckets.create("moved", NONE, "aa");
      const verify = (address: string, bucketId: string) => {
        const identity = JSON.stringify({ address, principal: "an earlier key" });
        const guard = new StoreGuard(storeProbe(driver, configOf(), {}));
        const owners = { owners: ["aa"], buckets: [bucketId], account: false };
        return outcomeOf(guard.verify({ identity, owner: "aa", bucketId }, owners));
      };
      assert.equal(await verify(key.endpoint, "moved"), "ok");
      assert.match(await verify(key.endpoint, "missing"), /has no record of it/);
      assert.match(
        await verify("https://old.example.org", "moved"),
        hasTags ? /^ok$/ : /has no record of it/,
      );
    });

    it("neither issues a key nor reports one as revoked", async () => {
      await driver.buckets.create("keyless", NONE, "aa");
      const advice = /^failed-precondition.*pass it as existingAccount/;
      assert.match(await outcomeOf(driver.accounts.grant("keyless", "app", NONE)), advice);
      assert.match(await outcomeOf(driver.accounts.revoke("keyless", "cosi-app-0")), advice);
    });

    it("lists the buckets in an inventory, and says what it cannot show", async () => {
      await driver.buckets.create("listed", NONE, "aa");
      const { code, out, err } = await runInventory([], { environment: environment() });
      assert.match(
        out,
        hasTags ? /other-stack.*listed|listed.*other-stack/ : /foreign.*listed|listed.*foreign/,
      );
      assert.match(err, /list of accounts is incomplete: the s3 backend has no API for users/);
      assert.equal(err.includes("none as orphaned: the store has no bucket tags"), !hasTags);
      assert.equal(code, 1);
    });

    it("is recommended by the other backends", async () => {
      for (const backend of ["", "iam"]) {
        const outcome = await outcomeOf(start(backend).buckets.create("denied", NONE));
        assert.match(outcome, /S3_DRIVER_BACKEND=s3/);
      }
      assert.ok(!(await names()).includes("denied"));
    });
  });
}

describe("a Driver whose store is hidden by a fake proxy", function () {
  this.timeout(120_000);

  it("names s3.backend, not the driver's variable", async () => {
    const proxy = await startFakeStore();
    proxy.answer = () => ({ status: 404, body: "404 page not found" });
    const driver = {
      s3: { endpoint: proxy.endpoint, accessKeyId: "admin", secretAccessKey: "secret-of-admin" },
      seed: "seed",
      contract: "cosi.v1alpha1",
      driverName: "s3.pulumi-cosi.dev",
      retryBudgetSeconds: 0,
    };
    try {
      beginRun();
      const created = new Lifecycle(bucketProvider).create({ driver, logicalName: "photos" });
      await assert.rejects(created, /if a proxy hides its admin API, set s3\.backend to iam or s3/);
    } finally {
      await closeConnections();
      await proxy.stop();
    }
  });
});
