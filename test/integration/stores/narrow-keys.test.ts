import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { status } from "@grpc/grpc-js";
import { STORE_NAMES } from "../../../tools/local/store";
import type { LocalStore } from "../../../tools/local/store-access";
import { administratorOf } from "../../../tools/local/stores/administrator";
import { s3Client } from "../../../tools/local/stores/clients";
import { provideTool } from "../../../tools/toolchain/toolchain";
import { refusal } from "../../drivers/s3/support/driver-client";
import { AccessStack } from "../../support/access-stack";
import { errorWith } from "../../support/errors";
import type { Properties } from "../../support/lifecycle";
import { closeConnections } from "../../support/run";
import { driverReference } from "../../support/settings";
import { cephLacks } from "../../support/stores/ceph-features";
import { folderRights } from "../../support/stores/key-rights";
import { deleteLeftoverUsers } from "../../support/stores/leftover-users";
import { allowed, assertWorks, inventory, keyOf } from "../../support/stores/probes";
import { skipIfUnavailable, startStoreOrSkip } from "../../support/stores/start-or-skip";
import { startStoreDriver, type StoreDriver } from "../../support/stores/store-driver";

const READ = ["list", "listV1", "listVersions", "get"];
const WRITE = ["put", "multipart", "abort"];
const DELETE = ["delete", "deleteBatch"];
const NARROW = {
  prefix: "team-a/",
  allowDelete: "false",
  deletePrefixes: "locks/",
  allowRetention: "true",
  allowBucketListing: "true",
};
const UNSUPPORTED: Readonly<Record<string, readonly (keyof typeof NARROW)[] | undefined>> = {
  garage: ["prefix", "allowDelete", "deletePrefixes", "allowRetention", "allowBucketListing"],
  "seaweedfs-4.18": ["prefix", "allowDelete", "deletePrefixes", "allowBucketListing"],
};

const inDays = (days: number) => new Date(Math.floor(Date.now() / 1000) * 1000 + days * 86_400_000);

for (const name of STORE_NAMES) {
  describe(`narrow keys on ${name}`, function () {
    this.timeout(180_000);
    const cleanup: (() => unknown)[] = [closeConnections];
    const unsupported = UNSUPPORTED[name] ?? [];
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

    async function bucket(bucketName: string, parameters = {}) {
      return { bucketName, bucketId: (await driver.client.create(bucketName, parameters)).bucketId };
    }

    function stackOf(inputs: Properties): AccessStack {
      const settings = { driverName: "s3.pulumi-cosi.dev", verifyCredentials: true, callTimeoutSeconds: 60 };
      return new AccessStack({
        driver: driverReference(driver.endpoint, settings),
        logicalName: "app",
        ...inputs,
      });
    }

    for (const key of unsupported) {
      it(`rejects ${key} and leaves no account`, async () => {
        const inputs = await bucket(`no-${key.toLowerCase()}`);
        const before = await inventory(administratorOf(store));
        const parameters = { [key]: NARROW[key], ...(key === "deletePrefixes" && { allowDelete: "false" }) };
        await assert.rejects(stackOf({ ...inputs, parameters }).up(), errorWith("UnsupportedFeature", key));
        const { details } = await refusal(
          driver.client.grant(inputs.bucketId, "app", parameters),
          status.INVALID_ARGUMENT,
        );
        assert.match(details, new RegExp(`key "${Object.keys(parameters).at(-1) ?? ""}"`));
        assert.deepEqual(await inventory(administratorOf(store)), before);
      });
    }

    if (unsupported.length === 0) {
      it("limits a key to its prefix in each of its buckets, and verifies it there", async () => {
        const prefix = "team-a/year=2026/ü@/";
        const additionalBuckets = [{ ...(await bucket("shared")), accessMode: "ro" }];
        const stack = stackOf({ ...(await bucket("teams")), parameters: { prefix }, additionalBuckets });
        await stack.up();
        if (store.backend !== "minio") assert.deepEqual(stack.warnings, []);
        const key = keyOf(stack.outputs);
        assert.deepEqual(await folderRights(key, store, "teams", prefix), [...READ, ...WRITE, ...DELETE]);
        assert.deepEqual(await folderRights(key, store, "shared", `${prefix}deep/`), READ);
        assert.deepEqual(await folderRights(key, store, "teams", prefix.replace(/\/$/, "b/")), []);
        assert.deepEqual(await folderRights(key, store, "teams", ""), []);
        assert.deepEqual(await folderRights(key, store, "shared", "team-a/"), []);
        const [s3, Bucket] = [s3Client(key), "teams"];
        const requests = {
          listAll: () => s3.listObjectsV2({ Bucket }),
          listAllV1: () => s3.listObjects({ Bucket, Prefix: "" }),
          listAllVersions: () => s3.listObjectVersions({ Bucket }),
          listUploads: () => s3.listMultipartUploads({ Bucket }),
          copyIn: () => s3.copyObject({ Bucket, Key: `${prefix}copy`, CopySource: "teams/seed" }),
        };
        assert.deepEqual(await allowed(requests), []);
        await assert.rejects(s3.headObject({ Bucket, Key: `${prefix}missing` }), { name: "NotFound" });
      });

      it("keeps a new account from the objects that its namesake wrote outside the prefix", async () => {
        const { bucketId: Bucket } = await bucket("namesake");
        const wide = await driver.grant(Bucket, "same");
        await s3Client(wide).putObject({ Bucket, Key: "other", Body: "other" });
        await refusal(driver.client.grant(Bucket, "same", { prefix: "a/" }), status.ALREADY_EXISTS);
        await assertWorks(wide);
        await driver.client.revoke(Bucket, wide.accountId);
        const s3 = s3Client(await driver.grant(Bucket, "same", { prefix: "a/" }));
        for (const parameters of [{}, { prefix: "b/" }, { prefix: "a/", allowDelete: "false" }])
          await refusal(driver.client.grant(Bucket, "same", parameters), status.ALREADY_EXISTS);
        const requests = {
          inside: () => s3.putObject({ Bucket, Key: "a/new", Body: "new" }),
          outside: () => s3.getObject({ Bucket, Key: "other" }),
        };
        assert.deepEqual(await allowed(requests), ["inside"]);
      });

      it("lets a key delete only in its deletePrefixes, in each bucket that it can write", async () => {
        const deletePrefixes = "locks/,one/single,two/batch";
        const stack = stackOf({
          ...(await bucket("locking", { versioning: "true" })),
          parameters: { prefix: "a/", allowDelete: "false", deletePrefixes },
          additionalBuckets: [await bucket("locking-too"), { ...(await bucket("viewed")), accessMode: "ro" }],
        });
        await stack.up();
        const key = keyOf(stack.outputs);
        for (const [Bucket, folder, expected] of [
          ["locking", "a/locks/", [...READ, ...WRITE, ...DELETE]],
          ["locking", "a/locks-2/", [...READ, ...WRITE]],
          ["locking", "a/one/", [...READ, ...WRITE, "delete"]],
          ["locking", "a/two/", [...READ, ...WRITE, "deleteBatch"]],
          ["locking", "a/one/single-2/", [...READ, ...WRITE]],
          ["locking", "locks/", []],
          ["locking-too", "a/locks/", [...READ, ...WRITE, ...DELETE]],
          ["locking-too", "a/", [...READ, ...WRITE]],
          ["viewed", "a/locks/", READ],
        ] as const)
          assert.deepEqual(await folderRights(key, store, Bucket, folder), expected, `${Bucket}/${folder}`);

        const [s3, Bucket] = [s3Client(key), "locking"];
        const { VersionId } = await s3.putObject({ Bucket, Key: "a/locks/1", Body: "lock" });
        await s3.putObject({ Bucket, Key: "a/data", Body: "data" });
        const Objects = [{ Key: "a/locks/2" }, { Key: "a/data" }];
        await allowed({
          mixed: () => s3.deleteObjects({ Bucket, Delete: { Objects } }),
          version: () => s3.deleteObject({ Bucket, Key: "a/locks/1", VersionId }),
        });
        const remaining = {
          data: () => s3.headObject({ Bucket, Key: "a/data" }),
          version: () => s3.headObject({ Bucket, Key: "a/locks/1", VersionId }),
        };
        assert.deepEqual(await allowed(remaining), ["data", "version"]);
      });

      it("lets a key with allowBucketListing list the whole bucket, but use only its own objects", async () => {
        const { bucketId: Bucket } = await bucket("archive");
        const listings = ["list", "listV1", "listVersions"];
        for (const [accessMode, own] of [
          ["rw", READ],
          ["wo", listings],
        ] as const) {
          const key = await driver.grant(Bucket, accessMode, {
            accessMode,
            prefix: "a/",
            allowBucketListing: "true",
          });
          assert.deepEqual(await folderRights(key, store, Bucket, "a/"), [...own, ...WRITE, ...DELETE]);
          assert.deepEqual(await folderRights(key, store, Bucket, ""), listings);
          const s3 = s3Client(key);
          const requests = {
            head: () => s3.headBucket({ Bucket }),
            uploads: () => s3.listMultipartUploads({ Bucket }),
            copyIn: () => s3.copyObject({ Bucket, Key: "a/copy", CopySource: `${Bucket}/seed` }),
          };
          assert.deepEqual(await allowed(requests), ["head", "uploads"]);
        }
      });

      it("lets a key without allowDelete delete neither objects nor versions", async () => {
        const { bucketId: Bucket } = await bucket("backups", { versioning: "true" });
        const key = await driver.grant(Bucket, "backup", { allowDelete: "false" });
        assert.deepEqual(await folderRights(key, store, Bucket, ""), [...READ, ...WRITE]);
        const s3 = s3Client(key);
        const { VersionId } = await s3.putObject({ Bucket, Key: "kept", Body: "first" });
        await s3.putObject({ Bucket, Key: "kept", Body: "second" });
        await allowed({
          single: () => s3.deleteObject({ Bucket, Key: "kept", VersionId }),
          batch: () => s3.deleteObjects({ Bucket, Delete: { Objects: [{ Key: "kept", VersionId }] } }),
        });
        const { Body } = await s3.getObject({ Bucket, Key: "kept", VersionId });
        assert.equal(await Body?.transformToString(), "first");
        const inbox = await driver.grant(Bucket, "inbox", {
          accessMode: "wo",
          prefix: "in/",
          allowDelete: "false",
        });
        assert.deepEqual(await folderRights(inbox, store, Bucket, "in/"), WRITE);
      });
    }

    if (name !== "garage") {
      it("lets a key with allowRetention set and extend retention, and any reader see it", async () => {
        const { bucketId: Bucket } = await bucket("locked", { objectLock: "true" });
        const object = { Bucket, Key: "snapshot" };
        const s3 = s3Client(await driver.grant(Bucket, "locker", { allowRetention: "true" }));
        const retention = { ObjectLockMode: "GOVERNANCE", ObjectLockRetainUntilDate: inDays(2) } as const;
        const { VersionId } = await s3.putObject({ ...object, Body: "data", ...retention });
        const until = (RetainUntilDate: Date) =>
          ({ ...object, Retention: { Mode: "GOVERNANCE", RetainUntilDate } }) as const;
        const extended = inDays(3);
        await s3.putObjectRetention(until(extended));
        await assert.rejects(s3.putObjectRetention(until(inDays(1))));
        await assert.rejects(s3.deleteObject({ ...object, VersionId, BypassGovernanceRetention: true }));

        const reader = s3Client(await driver.grant(Bucket, "reader", { accessMode: "ro" }));
        assert.deepEqual((await reader.getObjectRetention(object)).Retention?.RetainUntilDate, extended);
        assert.equal((await reader.getBucketVersioning({ Bucket })).Status, "Enabled");
        const { ObjectLockConfiguration: lock } = await reader.getObjectLockConfiguration({ Bucket });
        assert.equal(lock?.ObjectLockEnabled, "Enabled");
        if (!cephLacks(name, "getObjectAttributes")) {
          const { ObjectSize } = await reader.getObjectAttributes({
            ...object,
            ObjectAttributes: ["ObjectSize"],
          });
          assert.equal(ObjectSize, 4);
        }

        const writer = s3Client(await driver.grant(Bucket, "writer"));
        const requests = {
          reader: () => reader.putObjectRetention(until(inDays(4))),
          writer: () => writer.putObjectRetention(until(inDays(5))),
          bypass: () => s3.putObjectRetention({ ...until(inDays(1)), BypassGovernanceRetention: true }),
        };
        const limits: Record<string, string[]> = { "seaweedfs-4.18": ["writer"], minio: ["bypass"] };
        assert.deepEqual(await allowed(requests), limits[name] ?? []);
      });

      it("applies allowRetention only to the additional buckets that the key can write", async () => {
        const locked = (bucketName: string) => bucket(bucketName, { objectLock: "true" });
        const stack = stackOf({
          ...(await locked("own")),
          parameters: { allowRetention: "true" },
          additionalBuckets: [await locked("written"), { ...(await locked("read")), accessMode: "ro" }],
        });
        await stack.up();
        const Retention = { Mode: "GOVERNANCE", RetainUntilDate: inDays(1) } as const;
        const retain = (Bucket: string) => async () => {
          await s3Client(store).putObject({ Bucket, Key: "snapshot", Body: "data" });
          await s3Client(keyOf(stack.outputs)).putObjectRetention({ Bucket, Key: "snapshot", Retention });
        };
        const requests = { own: retain("own"), written: retain("written"), read: retain("read") };
        assert.deepEqual(await allowed(requests), ["own", "written"]);
      });
    }

    if (name === "minio") {
      it("warns that MinIO lets the key shorten governance retention", async () => {
        const stack = stackOf({ ...(await bucket("warned")), parameters: { allowRetention: "true" } });
        await stack.up();
        assert.match(stack.warnings.join(), /shorten GOVERNANCE/);
      });
    }

    if (name === "minio" || name === "rustfs") {
      it("warns that the store lets a key with a prefix list other objects, but not read them", async () => {
        const stack = stackOf({ ...(await bucket("listed")), parameters: { prefix: "team-a/" } });
        await stack.up();
        assert.match(stack.warnings.join(), /can still list the names of other objects/);
        const object = { Bucket: "listed", Key: "team-b/plan" };
        await s3Client(store).putObject({ ...object, Body: "data" });
        const s3 = s3Client(keyOf(stack.outputs));
        s3.middlewareStack.add(
          (next) => (args) => {
            (args.request as { headers: Record<string, string> }).headers["prefix"] = "team-a/";
            return next(args);
          },
          { step: "build" },
        );
        const requests = {
          list: () => s3.listObjectsV2({ Bucket: object.Bucket }),
          get: () => s3.getObject(object),
          put: () => s3.putObject({ ...object, Body: "changed" }),
        };
        assert.deepEqual(await allowed(requests), ["list"]);
      });
    }

    if (name === "seaweedfs-4.18") {
      it("rejects allowRetention for a read-only key, which the store would let write", async () => {
        const { bucketId } = await bucket("coarse");
        const parameters = { accessMode: "ro", allowRetention: "true" };
        await refusal(driver.client.grant(bucketId, "coarse", parameters), status.INVALID_ARGUMENT);
      });
    }

    it("lets rclone copy and purge a folder without errors", async function () {
      const parameters = unsupported.length === 0 ? { prefix: "team-a/" } : {};
      const stack = stackOf({ ...(await bucket("synced")), parameters, secretLayouts: ["rclone"] });
      await stack.up();
      const config = join(store.folder, "rclone.conf");
      writeFileSync(config, (stack.outputs["secretData"] as Record<string, string>)["rclone.conf"] ?? "");
      const { path } = await skipIfUnavailable(this, "rclone", provideTool("rclone"));
      const rclone = async (...args: string[]) => {
        const env = { HOME: store.folder, RCLONE_CONFIG: config, AWS_EC2_METADATA_DISABLED: "true" };
        const { stdout, stderr } = await promisify(execFile)(path, [...args, "--retries=1"], { env });
        assert.doesNotMatch(stderr, /ERROR/);
        return stdout;
      };
      await rclone("copy", config, "bucket:team-a/old/");
      // The alias drops the final slash, and rclone would then ask for an object named team-a.
      assert.equal(await rclone("lsf", "-R", "--files-only", "store:synced/team-a/"), "old/rclone.conf\n");
      if ("prefix" in parameters) assert.equal(await rclone("lsf", "prefix:old"), "rclone.conf\n");
      await rclone("purge", "bucket:team-a/old");
      assert.equal(await rclone("lsf", "-R", "--files-only", "store:synced/team-a/"), "");
    });
  });
}
