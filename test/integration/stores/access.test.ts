import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { STORE_NAMES } from "../../../tools/local/store";
import type { LocalStore } from "../../../tools/local/store-access";
import { administratorOf } from "../../../tools/local/stores/administrator";
import { adminClient, iamClient, s3Client } from "../../../tools/local/stores/clients";
import { garageCall } from "../../../tools/local/stores/garage";
import { provideTool } from "../../../tools/toolchain/toolchain";
import { AccessStack } from "../../support/access-stack";
import { CertificateAuthority } from "../../support/certificate-authority";
import { assertCode } from "../../support/errors";
import { failedResource, wire, type Properties } from "../../support/lifecycle";
import { closeConnections } from "../../support/run";
import { driverReference } from "../../support/settings";
import { deleteLeftoverUsers } from "../../support/stores/leftover-users";
import { allowed, assertDenied, assertWorks, inventory } from "../../support/stores/probes";
import { skipIfUnavailable, startStoreOrSkip } from "../../support/stores/start-or-skip";
import { startStoreDriver, type Grant, type StoreDriver } from "../../support/stores/store-driver";
import { TlsProxy } from "../../support/tls-proxy";

for (const name of STORE_NAMES) {
  describe(`BucketAccess with verifyCredentials on ${name}`, function () {
    this.timeout(180_000);
    const cleanup: (() => unknown)[] = [closeConnections];
    let store: LocalStore;
    let driver: StoreDriver;

    before(async function () {
      store = await startStoreOrSkip(this, name);
      cleanup.unshift(store.stop);
      driver = await startStoreDriver(store);
      cleanup.unshift(() => driver.stop());
    });
    after(async () => {
      for (const stop of cleanup) await stop();
    });
    deleteLeftoverUsers(name, () => store);

    async function bucket(bucketName: string): Promise<Properties> {
      return { bucketName, bucketId: (await driver.client.create(bucketName)).bucketId };
    }

    async function deploy(logicalName: string, inputs: Properties = {}): Promise<AccessStack> {
      const reference = driverReference(driver.endpoint, {
        driverName: "s3.pulumi-cosi.dev",
        verifyCredentials: true,
        callTimeoutSeconds: 60,
      });
      const stack = new AccessStack({
        driver: reference,
        logicalName,
        ...(await bucket(logicalName)),
        ...inputs,
      });
      await stack.up();
      assert.deepEqual(stack.warnings, []);
      return stack;
    }

    function keyOf({ outputs }: AccessStack): Grant {
      const { bucketId, accountId, accessKeyId, accessSecretKey: secretAccessKey, region } = outputs;
      return {
        endpoint: store.endpoint,
        region,
        bucket: bucketId,
        accountId,
        accessKeyId,
        secretAccessKey,
      } as Grant;
    }

    function deleteKey({ accountId, accessKeyId }: Grant): Promise<unknown> {
      if (store.admin !== undefined) return garageCall(store.admin, `DeleteKey?id=${accessKeyId}`);
      if (store.backend === "minio")
        return adminClient(store, "minio")("DELETE", "remove-user", { accessKey: accessKeyId });
      if (store.backend === "ceph")
        return adminClient(store, "ceph")("DELETE", "user", {
          key: "",
          uid: accountId,
          "access-key": accessKeyId,
        });
      return iamClient(store).deleteAccessKey({ UserName: accountId, AccessKeyId: accessKeyId });
    }

    it("reports a deleted key and reissues it with its additional buckets", async () => {
      const stack = await deploy("dead", { additionalBuckets: [await bucket("extra")] });
      await stack.refresh();
      assert.equal(await stack.hasChanges(), false);
      await deleteKey(keyOf(stack));
      // An old grant gets no propagation time.
      stack.outputs["grantedAt"] = "2020-01-01T00:00:00Z";
      await stack.refresh();
      assertCode(stack.warnings.join(), "KeyRejected");
      await stack.up();
      await assertWorks(keyOf(stack));
      await assertWorks({ ...keyOf(stack), bucket: "extra" });
      assert.equal(await stack.hasChanges(), false);
    });

    it("reports a missing bucket and does not recreate it", async () => {
      const stack = await deploy("lost");
      await (store.admin === undefined
        ? administratorOf(store).deleteBucket("lost")
        : driver.client.delete("lost"));
      await stack.refresh();
      assertCode(stack.warnings.join(), "BucketMissing", "lost");
      assert.equal(await stack.hasChanges(), false);
      assert.ok(!(await administratorOf(store).buckets()).includes("lost"));
    });

    it("does not mistake a write-only key for an invalid one", async () => {
      const stack = await deploy("inbox", { parameters: { accessMode: "wo" } });
      await stack.refresh();
      assert.deepEqual([stack.warnings, await stack.hasChanges()], [[], false]);
    });

    it("changes additional buckets with the same key, and keeps them in a rotation", async () => {
      // On Garage, each bucket has a key of its own.
      for (const bucketName of ["chunks", "ruler", "index"]) await bucket(bucketName);
      const { users, grants } = await inventory(administratorOf(store));
      const stack = await deploy("chunks");
      const permissions = (key: Grant) =>
        Promise.all(
          ["chunks", "ruler", "index"].map(async (Bucket) => {
            const s3 = s3Client(key);
            return (
              await allowed({
                r: () => s3.listObjectsV2({ Bucket }),
                w: () => s3.putObject({ Bucket, Key: "a", Body: "a" }),
              })
            ).join("");
          }),
        );
      const first = keyOf(stack);
      await stack.up({
        additionalBuckets: [await bucket("ruler"), { ...(await bucket("index")), accessMode: "ro" }],
      });
      assert.deepEqual(await permissions(first), ["rw", "rw", "r"]);
      await stack.up({ rotation: { trigger: 1 } });
      const second = keyOf(stack);
      assert.deepEqual(await permissions(first), ["", "", ""]);
      assert.deepEqual(await permissions(second), ["rw", "rw", "r"]);
      await stack.up({ additionalBuckets: [] });
      assert.deepEqual(await permissions(second), ["rw", "", ""]);
      await stack.destroy();
      const left = await inventory(administratorOf(store));
      assert.deepEqual([stack.warnings, left.users, left.grants], [[], users, grants]);
    });

    it("converges after an update of the additional buckets failed", async () => {
      const stack = await deploy("retry");
      const additionalBuckets = [await bucket("early"), { bucketName: "late", bucketId: "late" }];
      stack.outputs = wire((await failedResource(stack.up({ additionalBuckets }))).properties);
      await stack.up({ additionalBuckets: undefined });
      await assertWorks(keyOf(stack));
      await assertDenied({ ...keyOf(stack), bucket: "early" });
    });

    // The files differ between stores only in the region, which Garage enforces.
    if (name !== "garage") return;

    it("gives rclone and the AWS SDK all they need behind a private CA, after a rotation", async function () {
      const authority = new CertificateAuthority();
      const port = Number(new URL(store.endpoint).port);
      const proxy = await new TlsProxy(port, {
        ...authority.issue(["127.0.0.1"]),
        ALPNProtocols: ["http/1.1"],
      }).start();
      cleanup.unshift(() => {
        proxy.stop();
      });
      const mount = join(store.folder, "mounted secret,1");
      const stack = await deploy("backup", {
        endpointOverride: `https://127.0.0.1:${proxy.port}`,
        caBundle: authority.cert,
        secretMountPath: mount,
        secretLayouts: ["rclone", "aws-credentials"],
        secretKeys: { bucket: "bucketName" },
      });
      await stack.up({ rotation: { trigger: 1 } });
      const data = stack.outputs["secretData"] as Record<string, string>;
      mkdirSync(mount);
      for (const [key, value] of Object.entries(data)) writeFileSync(join(mount, key), value);

      const run = async (program: string, args: string[], env: object) =>
        (
          await promisify(execFile)(program, args, {
            env: { HOME: mount, AWS_EC2_METADATA_DISABLED: "true", ...env },
          })
        ).stdout;
      const rclone = (await skipIfUnavailable(this, "rclone", provideTool("rclone"))).path;
      await run(
        rclone,
        ["copyto", join(mount, "ca.crt"), "bucket:copy", "--retries=1", "--low-level-retries=1"],
        { RCLONE_CONFIG: join(mount, "rclone.conf") },
      );
      const download = `new (require(process.argv[1]).S3)().getObject({ Bucket: process.argv[2], Key: "copy" })
        .then(({ Body }) => Body.pipe(process.stdout))`;
      // Without the endpoint, the SDK would call Amazon S3.
      assert.match(data["cloud"] ?? "", /^endpoint_url = https:\/\/127\.0\.0\.1:/m);
      const downloaded = await run(
        process.execPath,
        ["-e", download, require.resolve("@aws-sdk/client-s3"), data["bucket"] ?? ""],
        {
          AWS_CONFIG_FILE: join(mount, "cloud"),
          // The JavaScript SDK does not read ca_bundle.
          NODE_EXTRA_CA_CERTS: join(mount, "ca.crt"),
        },
      );
      assert.equal(downloaded, authority.cert);
    });
  });
}
