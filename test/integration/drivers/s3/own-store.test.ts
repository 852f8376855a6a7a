import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { givenStore } from "../../../../tools/local/given-store";
import { startLocalStore } from "../../../../tools/local/store";
import type { LocalStore, Store } from "../../../../tools/local/store-access";
import { s3Client } from "../../../../tools/local/stores/clients";
import { Lifecycle, type Properties } from "../../../support/lifecycle";
import { bucketAccessProvider, bucketProvider } from "../../../support/providers";
import { beginRun, closeConnections } from "../../../support/run";
import { driverReference } from "../../../support/settings";
import { assertWorks, keyOf } from "../../../support/stores/probes";
import { startStoreDriver, type StoreDriver } from "../../../support/stores/store-driver";

const given = givenStore(process.env);

/** The driver gets no other variables of the shell. */
const inherited = Object.fromEntries(
  Object.entries(given === undefined ? {} : process.env).flatMap(([name, value = ""]) =>
    name.startsWith("S3_DRIVER_IAM_") ? [[name, value]] : [],
  ),
);

/** A real account may need minutes. A local store gets one attempt. */
async function eventually(check: () => Promise<void>): Promise<void> {
  for (let attempts = given === undefined ? 1 : 60; ;) {
    try {
      await check();
      return;
    } catch (error) {
      if (--attempts === 0) throw error;
    }
    await sleep(3000);
  }
}

// Anyone can run this file against their own account, so it lists nothing and uses only a bucket with a random name.
for (const backend of given === undefined
  ? ["iam", "s3"]
  : [process.env["PULUMI_COSI_TEST_S3_BACKEND"] ?? ""]) {
  describe(`a new bucket at ${given?.endpoint ?? `SeaweedFS with the ${backend} backend`}`, function () {
    this.timeout(600_000);
    const [bucket, access] = [new Lifecycle(bucketProvider), new Lifecycle(bucketAccessProvider)];
    const Bucket = `cosi-check-${randomBytes(8).toString("hex")}`;
    const running: { stop(): Promise<void> }[] = [];
    let store: Store, server: StoreDriver, state: Properties | undefined;

    const driver = () =>
      driverReference(server.endpoint, {
        driverName: "s3.pulumi-cosi.dev",
        retryBudgetSeconds: 120,
        callTimeoutSeconds: 60,
      });
    const expiring = (expirationDays: number) => ({
      driver: driver(),
      logicalName: Bucket,
      name: Bucket,
      deletionPolicy: "Delete",
      settings: { lifecycleRules: [{ id: "tmp", prefix: "tmp/", expirationDays }] },
    });
    const expectExpiry = (days: number) =>
      eventually(async () => {
        const { Rules = [] } = await s3Client(store).getBucketLifecycleConfiguration({ Bucket });
        const rule = Rules.find(({ ID }) => ID === "tmp");
        assert.deepEqual([rule?.Status, rule?.Expiration?.Days], ["Enabled", days]);
      });

    before(async () => {
      running.unshift((store = given ?? (await startLocalStore("seaweedfs"))));
      running.unshift(
        (server = await startStoreDriver(store as LocalStore, {
          env: { ...inherited, S3_DRIVER_BACKEND: backend },
        })),
      );
    });
    beforeEach(beginRun);
    after(async () => {
      if (state !== undefined)
        process.stderr.write(`The bucket ${Bucket} may still exist. Delete it in the store.\n`);
      await closeConnections();
      for (const each of running) await each.stop();
    });

    it("is created with an expiry, which can be extended", async () => {
      state = {};
      state = (await bucket.create(expiring(7))).outputs;
      await expectExpiry(7);
      state = await bucket.update(state, expiring(30));
      await expectExpiry(30);
    });

    if (backend !== "s3") {
      it("gets a key that works until it is revoked", async () => {
        const { outputs } = await access.create({
          driver: driver(),
          logicalName: Bucket,
          bucketId: Bucket,
          bucketName: Bucket,
        });
        const key = keyOf(outputs);
        try {
          await eventually(() => assertWorks(key));
        } finally {
          beginRun();
          await access.delete(outputs);
        }
        await eventually(() =>
          assert.rejects(s3Client(key).listObjectsV2({ Bucket }), {
            name: /InvalidAccessKeyId|AccessDenied/,
          }),
        );
      });
    }

    it("is deleted", async () => {
      await bucket.delete(state ?? {});
      await eventually(() =>
        assert.rejects(s3Client(store).listObjectsV2({ Bucket }), { name: "NoSuchBucket" }),
      );
      state = undefined;
    });
  });
}
