import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import { accountUserName } from "../../../drivers/s3/core/user-names";
import { bundledDriverName } from "../../../provider/contracts/driver-name";
import { STORE_NAMES } from "../../../tools/local/store";
import type { LocalStore } from "../../../tools/local/store-access";
import { type Administrator, administratorOf } from "../../../tools/local/stores/administrator";
import { s3Client } from "../../../tools/local/stores/clients";
import { garageCall } from "../../../tools/local/stores/garage";
import { refusal } from "../../drivers/s3/support/driver-client";
import { isRead } from "../../drivers/s3/support/fake-store";
import { Mode, V1alpha2Client } from "../../drivers/s3/support/v1alpha2-client";
import { disable, removeKey, removeRights, swapRights } from "../../support/stores/account-changes";
import { deleteLeftoverUsers } from "../../support/stores/leftover-users";
import { otherWaysToRead } from "../../support/stores/other-rights";
import { assertDenied, assertWorks, inventory, objectPermissions } from "../../support/stores/probes";
import { startStoreOrSkip } from "../../support/stores/start-or-skip";
import { type Grant, type StoreDriver, startStoreDriver } from "../../support/stores/store-driver";

for (const name of STORE_NAMES) {
  describe(`cosi.v1alpha2 of the S3 driver on ${name}:`, function () {
    this.timeout(180_000);
    const returnsKeys = name === "garage" || name.startsWith("ceph");
    const running: { stop(): unknown }[] = [];
    const writes: string[] = [];
    const secrets: string[] = [];
    let store: LocalStore;
    let admin: Administrator;
    let driver: StoreDriver;
    let sidecar: V1alpha2Client;
    let stack: V1alpha2Client;
    /** Calls another process, which remembers nothing of `driver`'s calls. */
    let restarted: V1alpha2Client;
    let other: StoreDriver;

    before(async function () {
      running.unshift((store = await startStoreOrSkip(this, name)));
      admin = administratorOf(store);
      const start = async () => {
        const started = await startStoreDriver(store, {
          env: { S3_DRIVER_LOG_LEVEL: "debug" },
          actionFor(request) {
            if (!isRead(request)) writes.push(`${request.method} ${request.action ?? request.url}`);
            return "pass";
          },
        });
        running.unshift(started);
        return started;
      };
      const connect = ({ endpoint }: StoreDriver, owner?: string) => {
        const client = new V1alpha2Client(endpoint, owner);
        running.unshift({ stop: client.close.bind(client) });
        return client;
      };
      [driver, other] = await Promise.all([start(), start()]);
      [sidecar, stack, restarted] = [connect(driver), connect(driver, "a1"), connect(other)];
      await sidecar.provision("shared");
      await s3Client(await grant("shared", "ba-seed")).putObject({
        Bucket: "shared",
        Key: "seed",
        Body: "seed",
      });
      // Detects the store.
      await restarted.get("shared");
    });

    deleteLeftoverUsers(name, () => store);

    afterEach("the log contains no secret [OS2-011]", () => {
      assert.deepEqual([...driver.loggedSecrets(secrets), ...other.loggedSecrets(secrets)], []);
    });

    after(async () => {
      for (const server of running) await server.stop();
    });

    async function grant(
      bucket: string,
      account: string,
      client = sidecar,
      parameters = {},
      mode?: Mode,
    ): Promise<Grant> {
      const key = await client.grant(bucket, account, parameters, mode);
      secrets.push(key.secretAccessKey);
      return { ...key, accountId: accountUserName(bundledDriverName, account) };
    }

    async function withoutWrites(calls: () => Promise<unknown>) {
      writes.length = 0;
      await calls();
      assert.deepEqual(writes, []);
    }

    /** Repeats a grant as the sidecar does after its Pod has restarted. */
    function repeat(key: Grant, account: string) {
      return withoutWrites(async () => {
        const repeated = grant(key.bucket, account, restarted);
        if (returnsKeys) assert.deepEqual(await repeated, key);
        else
          assert.match(
            (await refusal(repeated, status.ALREADY_EXISTS)).details,
            /empty, create a new BucketAccess/,
          );
      });
    }

    it("writes nothing in a repeat, and leaves nothing after a revoke and a delete [OS2-007] [OS2-045]", async () => {
      const before = await inventory(admin);
      const hasQuotas = name !== "seaweedfs-4.18" && name !== "versitygw";
      const parameters = { emptyOnDelete: "true", ...(hasQuotas && { maxSize: "1Gi" }) };
      await sidecar.provision("bc-photos", parameters);
      const key = await grant("bc-photos", "ba-photos");
      assert.notDeepEqual(writes, []);
      await withoutWrites(async () => {
        for (const client of [sidecar, restarted]) await client.create("bc-photos", parameters);
        assert.deepEqual(await grant("bc-photos", "ba-photos"), key);
      });
      await repeat(key, "ba-photos");
      await assertWorks(key);

      await restarted.revoke("bc-photos", "ba-photos");
      await assertDenied(key);
      await restarted.revoke("bc-photos", "ba-photos");
      await restarted.delete("bc-photos", parameters);
      await restarted.delete("bc-photos", parameters);
      await refusal(sidecar.get("bc-photos"), status.NOT_FOUND);
      assert.deepEqual(await inventory(admin), before);
    });

    it("leaves a disabled key disabled, and changed rights as they are [OS2-045]", async () => {
      const [disabled, restricted] = [
        await grant("shared", "ba-disabled"),
        await grant("shared", "ba-restricted"),
      ];
      await disable(store, disabled);
      await repeat(disabled, "ba-disabled");
      await assertDenied(disabled);

      // This version keeps the record in the policy, so an account with another policy is foreign.
      if (name === "seaweedfs-4.18") return;
      await sidecar.provision("elsewhere");
      await swapRights(store, restricted, "elsewhere");
      await repeat(restricted, "ba-restricted");
      assert.deepEqual(await objectPermissions(restricted), ["list", "get"]);
    });

    for (const [lost, remove] of [
      ["key", removeKey],
      ["rights", removeRights],
    ] as const) {
      it(`gives an account without its ${lost} a new key, and the old one stays invalid [OS2-046]`, async () => {
        const leaked = await grant("shared", `ba-no-${lost}`);
        await remove(store, leaked);
        await assertWorks(await grant("shared", `ba-no-${lost}`));
        await assertDenied(leaked);
      });
    }

    // Garage has no policies, and SeaweedFS 4.18 keeps the record in the driver's policy.
    if (name !== "garage" && name !== "seaweedfs-4.18")
      it("keeps the key of an account whose rights an administrator has given in another way [OS2-045]", async () => {
        for (const [way, allow] of otherWaysToRead(store, name)) {
          const key = await grant("shared", `ba-${way}`);
          await removeRights(store, key);
          const undo = await allow(key);
          await repeat(key, `ba-${way}`);
          assert.deepEqual(await objectPermissions(key), ["list", "get"], way);
          await undo();
        }
      });

    it("does not create a lost bucket again while an account names it [OS2-045]", async () => {
      await sidecar.provision("bc-lost");
      await grant("bc-lost", "ba-lost");
      const found =
        store.admin && (await garageCall<{ id: string }>(store.admin, "GetBucketInfo?globalAlias=bc-lost"));
      await admin.deleteBucket(found?.id ?? "bc-lost");
      await withoutWrites(async () => {
        for (const client of [sidecar, restarted]) {
          const { details } = await refusal(client.create("bc-lost"), status.FAILED_PRECONDITION);
          assert.match(details, /"ba-lost" still names it.*delete its BucketAccesses/);
        }
      });

      await sidecar.revoke("bc-lost", "ba-lost");
      await restarted.create("bc-lost");
      assert.ok((await admin.buckets()).includes("bc-lost"));
    });

    it("lowers a request to the mode of its class, and raises none [OS2-010]", async () => {
      const lowered = await grant("shared", "ba-lowered", sidecar, { accessMode: "ro" });
      assert.deepEqual(await objectPermissions(lowered), ["list", "get"]);
      const writer = await grant("shared", "ba-writer", sidecar, { accessMode: "rw" }, Mode.WRITE_ONLY);
      assert.deepEqual(await objectPermissions(writer), ["put", "delete"]);
      await withoutWrites(() =>
        refusal(grant("shared", "ba-any", sidecar, {}, Mode.ANY), status.INVALID_ARGUMENT),
      );
    });

    it("serves a bucket of cosi.v1alpha1, and revokes its accounts by their IDs [OS2-057]", async () => {
      await driver.client.create("earlier", { emptyOnDelete: "true" });
      const old = await driver.grant("earlier", "ba-0f8fad5b-d9cb-469f-a165-70867728950e");
      assert.equal((await sidecar.get("earlier")).bucketInfo?.s3?.bucketName, "earlier");
      const key = await grant("earlier", "ba-later");
      await sidecar.revoke("earlier", old.accountId);
      await assertDenied(old);
      await assertWorks(key);
      await sidecar.delete("earlier");
      assert.ok(!(await admin.buckets()).includes("earlier"));
    });

    it("keeps what belongs to others when a delete or revoke follows ALREADY_EXISTS [OS2-054]", async () => {
      await admin.createBucket("foreign");
      await stack.provision("of-stack");
      await sidecar.provision("of-other-class");
      const [owned, ofOtherBucket] = [
        await grant("of-stack", "app", stack),
        await grant("shared", "ba-other"),
      ];
      const before = await inventory(admin);
      for (const [bucket, parameters] of [
        ["foreign", {}],
        ["of-stack", {}],
        ["of-other-class", { emptyOnDelete: "true" }],
      ] as const) {
        await refusal(sidecar.provision(bucket, parameters), status.ALREADY_EXISTS);
        await refusal(sidecar.delete(bucket, parameters), status.FAILED_PRECONDITION);
      }
      for (const account of ["app", "ba-other"]) {
        await refusal(grant("of-stack", account), status.ALREADY_EXISTS);
        await refusal(sidecar.revoke("of-stack", account), status.FAILED_PRECONDITION);
      }
      assert.deepEqual(await inventory(admin), before);
      for (const key of [owned, ofOtherBucket]) await assertWorks(key);
    });

    it("deletes no object for a request without emptyOnDelete, and no account for one without its prefix [OS2-054]", async () => {
      const parameters = { emptyOnDelete: "true" };
      await sidecar.provision("bc-full", parameters);
      const object = { Bucket: "bc-full", Key: "kept" };
      const s3 = s3Client(await grant("bc-full", "ba-full"));
      await s3.putObject({ ...object, Body: "kept" });
      await refusal(sidecar.provision("bc-full"), status.ALREADY_EXISTS);
      const { details } = await refusal(sidecar.delete("bc-full"), status.FAILED_PRECONDITION);
      assert.match(details, /not empty.*request does not have emptyOnDelete=true/);
      await s3.headObject(object);

      // Garage has no prefixes.
      if (name !== "garage" && name !== "seaweedfs-4.18") {
        await grant("bc-full", "ba-prefix", sidecar, { prefix: "a/" });
        await refusal(grant("bc-full", "ba-prefix"), status.ALREADY_EXISTS);
        await refusal(sidecar.revoke("bc-full", "ba-prefix"), status.FAILED_PRECONDITION);
        await sidecar.revoke("bc-full", "ba-prefix", { prefix: "a/" });
      }
      await sidecar.revoke("bc-full", "ba-full");
      await sidecar.delete("bc-full", parameters);
      assert.ok(!(await admin.buckets()).includes("bc-full"));
    });

    it("replaces the key when a stack repeats its grant, and lets the stack remove what it owns", async () => {
      const before = await inventory(admin);
      await stack.provision("direct");
      const [first, second] = [
        await grant("direct", "direct", stack),
        await grant("direct", "direct", stack),
      ];
      await assertWorks(second);
      await assertDenied(first);
      await stack.revoke("direct", second.accountId);
      await stack.delete("direct");
      assert.deepEqual(await inventory(admin), before);
    });
  });
}
