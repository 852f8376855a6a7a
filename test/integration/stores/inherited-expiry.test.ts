import assert from "node:assert/strict";
import { getLifecycle } from "../../../drivers/s3/core/settings/lifecycle-requests";
import type { LocalStore } from "../../../tools/local/store-access";
import { administratorOf } from "../../../tools/local/stores/administrator";
import { s3Client } from "../../../tools/local/stores/clients";
import type { FaultProxy } from "../../drivers/s3/support/fault-proxy";
import { startStoreOrSkip } from "../../support/stores/start-or-skip";
import { startStoreDriver, type StoreDriver } from "../../support/stores/store-driver";

const expiry = (Days: number, Prefix = "") => ({
  bucketLifecycle: JSON.stringify({
    Rules: [{ ID: "old", Status: "Enabled", Filter: { Prefix }, Expiration: { Days } }],
  }),
});

describe("a new bucket with the name of a deleted one, on SeaweedFS 4.18", function () {
  let store: LocalStore;
  const stops: { stop(): Promise<void> }[] = [];
  before(async function () {
    stops.unshift((store = await startStoreOrSkip(this, "seaweedfs-4.18")));
  });
  after(async () => {
    for (const running of stops) await running.stop();
  });

  async function daysOf(bucket: string) {
    const { rules } = await getLifecycle(s3Client(store), bucket);
    return rules.map((rule) => rule.Expiration?.Days);
  }

  for (const backend of ["iam", "s3"]) {
    describe(`with the backend ${backend}`, () => {
      let client: StoreDriver["client"], name: string;
      let actionFor: FaultProxy["actionFor"];
      let count = 0;
      before(async () => {
        const env = { S3_DRIVER_BACKEND: backend };
        actionFor = () => "pass";
        const driver = await startStoreDriver(store, { env, actionFor: (request) => actionFor(request) });
        stops.unshift(driver);
        ({ client } = driver);
      });
      beforeEach(async () => {
        actionFor = () => "pass";
        name = `${backend}-reused-${++count}`;
        await client.create(name, expiry(7));
        await client.delete(name);
      });

      it("has no expiry, although the store gives one to a bucket that is created by hand", async () => {
        await administratorOf(store).createBucket(name);
        assert.deepEqual(await daysOf(name), [7]);
        await s3Client(store).deleteBucket({ Bucket: name });

        await client.create(name);
        assert.deepEqual(await daysOf(name), []);
        const object = { Bucket: name, Key: "photo" };
        await s3Client(store).putObject({ ...object, Body: "x" });
        assert.equal((await s3Client(store).headObject(object)).Expiration, undefined);
      });

      it("has only its declared rules, which a repeated create keeps", async () => {
        await client.create(name, expiry(30, "tmp/"));
        assert.deepEqual(await daysOf(name), [30]);
        await client.create(name);
        assert.deepEqual(await daysOf(name), [30]);
      });

      it("has no expiry after the retry of a create that could not read the rules", async () => {
        actionFor = ({ url }) => (url.includes("lifecycle") ? "refuse" : "pass");
        await assert.rejects(client.create(name));
        actionFor = () => "pass";
        await client.create(name);
        assert.deepEqual(await daysOf(name), []);
      });
    });
  }
});
