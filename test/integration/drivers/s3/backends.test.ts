import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { S3 } from "@aws-sdk/client-s3";
import { createLog } from "../../../../drivers/common/log";
import { serverHeader } from "../../../../drivers/s3/backends/iam/server-header";
import type { StoreConfig } from "../../../../drivers/s3/config";
import { createDriver, type Driver } from "../../../../drivers/s3/core/driver";
import { RecentWrites } from "../../../../drivers/s3/core/recent-writes";
import { isRejection, kindOf, reasonOf } from "../../../../drivers/s3/core/store-error";
import { bundledDriverName } from "../../../../provider/contracts/driver-name";
import { directFetch } from "../../../../tools/local/direct-fetch";
import type { LocalStore } from "../../../../tools/local/store-access";
import { s3Client } from "../../../../tools/local/stores/clients";
import { startFaultProxy } from "../../../drivers/s3/support/fault-proxy";
import { expiry, configure } from "../../../drivers/s3/support/plain-calls";
import { AccessStack } from "../../../support/access-stack";
import { errorWith } from "../../../support/errors";
import { closeConnections } from "../../../support/run";
import { driverReference } from "../../../support/settings";
import { cephLacks } from "../../../support/stores/ceph-features";
import { assertWorks } from "../../../support/stores/probes";
import { startStoreOrSkip } from "../../../support/stores/start-or-skip";
import { startStoreDriver } from "../../../support/stores/store-driver";

const map = (entries: Record<string, string> = {}) => new Map(Object.entries(entries));

/** The settings that each store lacks. */
const STORES = [
  ["minio", ["maxObjects", "bucketOwner"]],
  ["garage", ["versioning", "bucketPolicy", "bucketOwner"]],
  ["ceph", ["bucketOwner"]],
  ["seaweedfs-4.18", ["maxObjects", "maxSize", "bucketOwner"]],
  ["seaweedfs", ["maxObjects"]],
] as const;

for (const [name, unsupported] of STORES) {
  describe(`the S3 driver's backend on ${name}:`, () => {
    let store: LocalStore;
    let stop = () => Promise.resolve();
    let driver: Driver;
    let Bucket: string;

    before(async function () {
      store = await startStoreOrSkip(this, name);
      stop = store.stop;
      driver = driverWith();
    });
    after(() => stop());
    beforeEach(() => {
      Bucket = randomUUID();
    });
    afterEach(() => driver.buckets.delete(Bucket));

    function driverWith(changes: Partial<StoreConfig> = {}): Driver {
      const { endpoint, region, accessKeyId, secretAccessKey, admin } = store;
      const config = {
        region,
        s3Endpoint: endpoint,
        iamEndpoint: endpoint,
        clientEndpoint: endpoint,
        pathStyle: true,
        certificateAuthorities: undefined,
        credentials: { accessKeyId, secretAccessKey },
        adminEndpoint: admin?.endpoint,
        adminToken: admin?.token,
        ...changes,
      };
      return createDriver(
        "s3.test.dev",
        config,
        createLog("error", () => undefined),
        new RecentWrites(0),
      );
    }

    const create = (settings: Record<string, string> = {}) =>
      driver.buckets.create(Bucket, map({ emptyOnDelete: "true", ...settings }));

    async function client(accessMode = "rw"): Promise<S3> {
      // Every special character that an account name may have.
      const { key } = await driver.accounts.grant(
        Bucket,
        `+=,.@_${accessMode}-${Bucket}`,
        map({ accessMode }),
      );
      const credentials = { accessKeyId: key.id, secretAccessKey: key.secret };
      return new S3({
        endpoint: store.endpoint,
        region: store.region,
        credentials,
        forcePathStyle: true,
        requestChecksumCalculation: "WHEN_REQUIRED",
      });
    }

    const policy = () =>
      JSON.stringify({
        Version: "2012-10-17",
        Statement: [
          { Effect: "Allow", Principal: "*", Action: "s3:GetObject", Resource: `arn:aws:s3:::${Bucket}/*` },
        ],
      });
    const denied = (request: Promise<unknown>) => assert.rejects(request, { name: "AccessDenied" });

    async function assertRejected(call: Promise<unknown>, message: RegExp): Promise<void> {
      await assert.rejects(call, (error) => {
        assert.match(reasonOf(error), message);
        assert.ok(isRejection(error), `${kindOf(error)} leaves the outcome unknown: ${reasonOf(error)}`);
        return true;
      });
      await assert.rejects(client(), { kind: "not-found" });
    }

    it("rejects unsupported settings and leaves no bucket", async () => {
      const values = {
        maxObjects: "1",
        maxSize: "1M",
        bucketOwner: "olaf",
        versioning: "true",
        bucketPolicy: policy(),
      };
      for (const key of unsupported)
        await assertRejected(create({ [key]: values[key] }), new RegExp(`key "${key}"`));
    });

    it("sets lifecycle rules and accepts the removal of every setting", async () => {
      const Rules = [{ ID: "old", Status: "Enabled", Filter: { Prefix: "old/" }, Expiration: { Days: 1 } }];
      await create({ bucketLifecycle: JSON.stringify({ Rules }) });
      await create({ bucketLifecycle: "", bucketPolicy: "", bucketOwner: "", maxSize: "", maxObjects: "" });
      assert.equal((await (await client()).listObjectsV2({ Bucket })).Contents, undefined);
    });

    it("rejects every other backend", async () => {
      for (const backend of ["iam", "minio", "garage", "ceph"] as const) {
        if (backend === store.backend) continue;
        const wrong = driverWith({
          backend,
          adminEndpoint: undefined,
          adminToken: backend === "garage" ? "token" : undefined,
        });
        await assertRejected(wrong.buckets.create(Bucket, map()), /127\.0\.0\.1.*S3_DRIVER_BACKEND/);
        await assertRejected(wrong.accounts.revoke(Bucket, "cosi-app"), /127\.0\.0\.1.*S3_DRIVER_BACKEND/);
      }
    });

    it("rejects wrong credentials", async () => {
      const credentials = { accessKeyId: store.accessKeyId, secretAccessKey: "wrong" };
      const wrong = driverWith(name === "garage" ? { adminToken: "wrong" } : { credentials });
      await assertRejected(
        wrong.buckets.create(Bucket, map()),
        /GetBucket\w+ at http.*check the driver's credentials/,
      );
    });

    it("rejects a bucket name that the store does not allow", async () => {
      await assertRejected(driver.buckets.create("Bad_Name", map()), /Invalid ?Bucket ?Name/i);
    });

    if (name === "seaweedfs-4.18") {
      it("reads the store's version from a rejected request", async () => {
        const s3 = s3Client({ ...store, secretAccessKey: "wrong" });
        await assert.rejects(s3.listBuckets());
        assert.match(await serverHeader(s3), /^SeaweedFS .*4\.18$/);
      });

      it("names what it cannot check while the store's version is unreadable", async () => {
        const proxy = await startFaultProxy(store.endpoint);
        try {
          const proxied = driverWith({ s3Endpoint: proxy.endpoint });
          const reach = async () => JSON.stringify(await proxied.reachOf(Bucket, { withAccounts: true }));
          await create();
          await client("wo");
          await configure(proxied, Bucket, expiry(7));
          assert.match(await reach(), /\["write","delete"\]/);

          proxy.actionFor = ({ url }) => (url.includes("max-buckets") ? "refuse" : "pass");
          assert.match(await reach(), /"accountsUnchecked":.*injected/);
          const warnings = await configure(proxied, Bucket, expiry(30));
          assert.match(warnings.join(), /cannot check .*injected.* still expire/);
        } finally {
          await proxy.stop();
        }
      });
    }

    if (name === "seaweedfs-4.18" || name === "garage" || cephLacks(name, "roles")) {
      it("rejects access for a ServiceAccount before the grant, while keys still work", async () => {
        const env = { S3_DRIVER_OIDC_ISSUER: "https://issuer.invalid", S3_DRIVER_OIDC_AUDIENCE: "sts" };
        const server = await startStoreDriver(store, { env });
        try {
          const stack = new AccessStack({
            driver: driverReference(server.endpoint, { driverName: bundledDriverName }),
            logicalName: "photos",
            bucketName: "photos",
            bucketId: "photos",
            authenticationType: "IAM",
            serviceAccount: { namespace: "shop", name: "app" },
          });
          await assert.rejects(stack.up(), errorWith("UnsupportedFeature", "roles"));
          await server.client.create("photos");
          await assertWorks(await server.grant("photos", "app"));
        } finally {
          await closeConnections();
          await server.stop();
        }
      });
    }

    it("lets a wo key upload an object in parts, but not read it", async () => {
      await create();
      const writer = await client("wo");
      const { UploadId } = await writer.createMultipartUpload({ Bucket, Key: "a" });
      const upload = { Bucket, Key: "a", UploadId };
      const { ETag } = await writer.uploadPart({ ...upload, PartNumber: 1, Body: "a" });
      await writer.completeMultipartUpload({
        ...upload,
        MultipartUpload: { Parts: [{ ETag, PartNumber: 1 }] },
      });
      await denied(writer.getObject({ Bucket, Key: "a" }));
    });

    it("lets an rw key copy objects and delete them in a batch", async () => {
      await create();
      const s3 = await client();
      await s3.putObject({ Bucket, Key: "a", Body: "a" });
      await s3.copyObject({ Bucket, Key: "b", CopySource: `${Bucket}/a` });
      await s3.deleteObjects({ Bucket, Delete: { Objects: [{ Key: "a" }, { Key: "b" }] } });
      assert.equal((await s3.listObjectsV2({ Bucket })).Contents, undefined);
    });

    if (name === "garage") {
      it("reports a missing admin token and a wrong region", async () => {
        const withoutToken = driverWith({ adminEndpoint: undefined, adminToken: undefined });
        await assertRejected(withoutToken.buckets.create(Bucket, map()), /is Garage.*S3_DRIVER_ADMIN_TOKEN/);
        await assertRejected(
          driverWith({ region: "us-east-1" }).buckets.create(Bucket, map()),
          /AWS_REGION=garage/,
        );
      });
    } else {
      it("lets rw write object tags, ro read them, and neither change the bucket's tags", async () => {
        await create();
        const [writer, reader] = [await client("rw"), await client("ro")];
        const object = { Bucket, Key: "a" };
        const Tagging = { TagSet: [{ Key: "team", Value: "shop" }] };
        await writer.putObject({ ...object, Body: "a" });
        await writer.putObjectTagging({ ...object, Tagging });
        assert.deepEqual((await reader.getObjectTagging(object)).TagSet, Tagging.TagSet);
        await denied(reader.putObjectTagging({ ...object, Tagging }));
        await denied(reader.deleteObjectTagging(object));
        await writer.deleteObjectTagging(object);
        for (const s3 of [writer, reader]) {
          await denied(s3.putBucketTagging({ Bucket, Tagging }));
          await denied(s3.deleteBucketTagging({ Bucket }));
        }
      });

      // SeaweedFS 4.18 cannot separate these from an rw key's write permission.
      const isCoarse = name === "seaweedfs-4.18";

      it(`sets and removes a bucket policy, which ${isCoarse ? "a wo" : "an rw"} key cannot set`, async () => {
        await create({ bucketPolicy: policy() });
        const s3 = await client(isCoarse ? "wo" : "rw");
        await s3.putObject({ Bucket, Key: "a", Body: "a" });
        const anonymousRead = async () =>
          (await directFetch(`${store.endpoint}/${Bucket}/a`, { method: "HEAD" })).status;
        assert.equal(await anonymousRead(), 200);
        await create({ bucketPolicy: "" });
        assert.equal(await anonymousRead(), 403);
        await denied(s3.putBucketPolicy({ Bucket, Policy: policy() }));
      });

      if (!isCoarse)
        it("lets no key delete an object version", async () => {
          await create({ versioning: "true" });
          const s3 = await client();
          const { VersionId } = await s3.putObject({ Bucket, Key: "a", Body: "a" });
          await s3.deleteObject({ Bucket, Key: "a" });
          await denied(s3.deleteObject({ Bucket, Key: "a", VersionId }));
        });
    }

    if (!name.startsWith("seaweedfs")) {
      it("enforces and removes a size quota", async () => {
        await create({ maxSize: "8Ki" });
        const s3 = await client();
        const put = () => s3.putObject({ Bucket, Key: "large", Body: "x".repeat(20_000) });
        await assert.rejects(put(), /quota/i);
        await create({ maxSize: "" });
        await put();
      });
    }

    if (name === "garage" || name === "ceph") {
      it("enforces an object quota, and keeps it when only the size changes", async () => {
        await create({ maxObjects: "5", bucketMaxObjects: "1" });
        await create({ maxSize: "1G" });
        const s3 = await client();
        const put = (Key: string) => s3.putObject({ Bucket, Key, Body: "x" });
        await put("a");
        await assert.rejects(put("b"), /quota/i);
        await create({ maxObjects: "" });
        await put("b");
      });
    }
  });
}
