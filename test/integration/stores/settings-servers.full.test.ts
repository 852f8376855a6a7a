import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Settings } from "../../../provider/contracts/extension/settings";
import { startLocalStore } from "../../../tools/local/store";
import type { LocalStore } from "../../../tools/local/store-access";
import { administratorOf } from "../../../tools/local/stores/administrator";
import { adminClient, s3Client } from "../../../tools/local/stores/clients";
import { errorWith } from "../../support/errors";
import { Lifecycle } from "../../support/lifecycle";
import { bucketProvider } from "../../support/providers";
import { beginRun, closeConnections } from "../../support/run";
import { driverReference } from "../../support/settings";
import { skipIfUnavailable, startStoreOrSkip } from "../../support/stores/start-or-skip";
import { startStoreDriver } from "../../support/stores/store-driver";

describe("bucket settings that need a store of their own", function () {
  this.timeout(240_000);
  const running: { stop(): Promise<void> }[] = [];
  const encryption = { algorithm: "AES256" } as const;
  afterEach(async () => {
    await closeConnections();
    for (const server of running.splice(0)) await server.stop();
  });

  async function create(store: LocalStore, name: string, settings: Settings) {
    const server = await startStoreDriver(store);
    running.unshift(server);
    beginRun();
    const driver = driverReference(server.endpoint, {
      driverName: "s3.pulumi-cosi.dev",
      callTimeoutSeconds: 60,
    });
    await new Lifecycle(bucketProvider).create({ driver, logicalName: name, name, settings });
    return server;
  }

  it("encrypts uploads on a MinIO that has a KMS", async function () {
    const kms = { MINIO_KMS_SECRET_KEY: `test-key:${randomBytes(32).toString("base64")}` };
    const store = await skipIfUnavailable(this, "minio", startLocalStore("minio", undefined, undefined, kms));
    running.unshift(store);
    const server = await create(store, "encrypted", { encryption });
    const s3 = s3Client(await server.grant("encrypted", "app"));
    const object = { Bucket: "encrypted", Key: "a" };
    await s3.putObject({ ...object, Body: "data" });
    const { ServerSideEncryption, Body } = await s3.getObject(object);
    assert.deepEqual([ServerSideEncryption, await Body?.transformToString()], ["AES256", "data"]);
  });

  it("rejects encryption on a MinIO without a KMS, before the create if the administrator may ask", async function () {
    const store = await startStoreOrSkip(this, "minio");
    running.unshift(store);
    const actions = [
      "s3:*",
      "admin:CreateUser",
      "admin:CreatePolicy",
      "admin:DeletePolicy",
      "admin:GetPolicy",
    ];
    for (const [name, more, code] of [
      ["asking", ["admin:KMSKeyStatus"], "UnsupportedFeature"],
      ["trying", [], "SettingRejected"],
    ] as const) {
      const key = await administratorOf(store).createUser(name, name);
      const [s3, ...admin] = [...actions, ...more];
      const Statement = [
        { Effect: "Allow", Action: [s3], Resource: ["arn:aws:s3:::*"] },
        { Effect: "Allow", Action: admin },
      ];
      const policy = JSON.stringify({ Version: "2012-10-17", Statement });
      await adminClient(store, "minio")("PUT", "add-canned-policy", { name }, policy);
      await assert.rejects(create({ ...store, ...key }, name, { encryption }), errorWith(code, "encryption"));
    }
  });

  it("expires only the objects below a rule's prefix in Garage's daily lifecycle pass", async function () {
    const store = await startStoreOrSkip(this, "garage");
    running.unshift(store);
    const server = await startStoreDriver(store);
    running.unshift(server);
    const Bucket = "expiring";
    // Only the parameter can name a date, and the setting would take a day.
    const Rules = [{ Status: "Enabled", Prefix: "tmp/", Expiration: { Date: "2020-01-01T00:00:00Z" } }];
    await server.client.create(Bucket, { bucketLifecycle: JSON.stringify({ Rules }) });
    const s3 = s3Client(await server.grant(Bucket, "app"));
    for (const Key of ["keep/a", "tmp/a"]) await s3.putObject({ Bucket, Key, Body: Key });
    // Without the date of its last pass, Garage runs one when it starts.
    await rm(join(store.folder, "meta", "lifecycle_worker_state"));
    await store.restart();
    const keys = async () => (await s3.listObjectsV2({ Bucket })).Contents?.map(({ Key }) => Key);
    for (let tries = 0; tries < 100 && (await keys())?.includes("tmp/a"); tries++) await sleep(200);
    assert.deepEqual(await keys(), ["keep/a"]);
  });

  it("rejects uploads on SeaweedFS after its next check of maxSize", async function () {
    const store = await startStoreOrSkip(this, "seaweedfs");
    running.unshift(store);
    const server = await create(store, "limited", { quota: { maxSize: "1Mi" } });
    const s3 = s3Client(await server.grant("limited", "app"));
    const put = (Key: string, Body: Buffer) => s3.putObject({ Bucket: "limited", Key, Body });
    await put("large", randomBytes(2 ** 22));
    await assert.rejects(
      async () => {
        for (let waited = 0; waited < 200; waited += 2)
          await put("small", randomBytes(1)).then(() => sleep(2_000));
      },
      { name: /AccessDenied|Quota/ },
    );
    assert.equal((await s3.headObject({ Bucket: "limited", Key: "large" })).ContentLength, 2 ** 22);
  });
});
