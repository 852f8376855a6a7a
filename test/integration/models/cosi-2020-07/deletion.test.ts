import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import { secretKind } from "../../../../provider/kubernetes/object";
import { assertCode } from "../../../support/errors";
import { textOf } from "../../../support/faults/write-faults";
import { kinds } from "../../../support/models/cosi-2020-07/crds";
import { Fixture202007 } from "../../../support/models/cosi-2020-07/fixture";
import type { StoringController } from "../../../support/models/cosi-2020-07/storing-controller";
import { objectKeys, type Tenant } from "../../../support/models/cosi-2020-07/tenant";

/** A permanent error: the driver reports that the call had no effect. */
const denied = { code: status.PERMISSION_DENIED, message: "not yours" };
const finalizers = ["cosi.io/finalizer"];

describe("deletion of a shared Bucket (COSI proposal of 2020-07-08)", function () {
  this.timeout(180_000);
  let fixture: Fixture202007;
  let driver: StoringController;

  before(async () => {
    fixture = await Fixture202007.start();
    ({ driver } = fixture);
  });
  beforeEach(() => {
    fixture.reset();
  });
  after(() => fixture.stop());

  async function assertReleased(owner: Tenant): Promise<void> {
    const { metadata } = (await owner.get("bucket")) ?? assert.fail("there is no Bucket");
    assert.equal(await owner.phase("bucket"), "Released");
    assert.deepEqual((await owner.spec("bucket"))["bindings"] ?? [], []);
    assert.deepEqual([metadata.finalizers, metadata.deletionTimestamp], [undefined, undefined]);
    assert.equal(driver.buckets.size, 1);
  }

  it("keeps the data while another stack is bound, and the last stack deletes it [K07-088] [K07-095]", async () => {
    const { owner, guest } = await fixture.sharing({
      access: {},
      bucketClass: { parameters: { tier: "gold" } },
    });
    await guest.up();
    assert.equal(((await owner.spec("bucket"))["bindings"] as unknown[]).length, 2);
    assert.match(await owner.destroy(), new RegExp(`still bound: ${guest.accessName}`));
    assert.notEqual((await owner.get("bucket"))?.metadata.deletionTimestamp, undefined);
    assert.deepEqual([await owner.finalizers("bucket"), await owner.phase("bucket")], [finalizers, "Bound"]);
    assert.deepEqual(driver.rpcs(), ["create", "grant", "grant", "revoke"]);
    await guest.destroy();
    assert.deepEqual(driver.rpcs().slice(4), ["revoke", "delete"]);
    const { create, grant, delete: deletes } = driver.requests();
    for (const later of [grant[1], deletes[0]]) assert.equal(later?.bucketName, create[0]?.bucketName);
    assert.deepEqual(grant[1]?.providerContext, grant[0]?.providerContext);
    assert.deepEqual(deletes[0]?.driverParameters, create[0]?.driverParameters);
    assert.deepEqual([await owner.get("bucket"), driver.buckets.size], [undefined, 0]);
  });

  for (const releasePolicy of ["Retain", "Delete"]) {
    for (const last of ["owner", "guest"]) {
      it(`applies the program's ${releasePolicy} to a Bucket set to Delete and deleted by hand (${last} last) [K07-094]`, async () => {
        const { owner, guest } = await fixture.sharing({ bucketClass: { releasePolicy } });
        await guest.up();
        await owner.patch("bucket", { spec: { releasePolicy: "Delete" } });
        await owner.delete("bucket");
        for (const tenant of last === "owner" ? [guest, owner] : [owner, guest]) {
          assert.equal(driver.buckets.size, 1);
          await tenant.destroy();
        }
        assert.deepEqual(
          [driver.buckets.size, driver.accounts.size],
          [releasePolicy === "Retain" ? 1 : 0, 0],
        );
        assert.equal(await owner.get("bucket"), undefined);
      });
    }
  }

  /** Destroys the guest, and the owner just before one of the guest's writes. */
  async function destroyBoth(
    { owner, guest }: Record<"owner" | "guest", Tenant>,
    write: RegExp,
  ): Promise<void> {
    await guest.up();
    fixture.api.at = async (point) => {
      if (!write.test(textOf(point))) return undefined;
      fixture.api.at = () => undefined;
      await owner.destroy();
      return undefined;
    };
    await guest.destroy();
    assert.equal(owner.stack.state().size, 0);
  }

  it("deletes the bucket once when both stacks are destroyed concurrently [K07-018]", async () => {
    const stacks = await fixture.sharing({ access: {} });
    await destroyBoth(stacks, /^PATCH \S+\/buckets\/\S+ .*"bindings":/);
    assert.deepEqual(driver.rpcs().slice(3), ["revoke", "revoke", "delete"]);
    assert.equal(await stacks.owner.get("bucket"), undefined);
  });

  it("leaves a Retain Bucket Released when both stacks are destroyed concurrently [K07-097]", async () => {
    const stacks = await fixture.sharing({ bucketClass: { releasePolicy: "Retain" } });
    await destroyBoth(stacks, /^PATCH \S+\/buckets\/\S+\/status .*"Creating"/);
    await assertReleased(stacks.owner);
  });

  it("resumes if the last stack stops before DeleteBucket, and again if it stops after it [K07-096]", async () => {
    const { owner, guest } = await fixture.sharing();
    await guest.up();
    await owner.destroy();
    for (const stage of ["received", "done"] as const) {
      const stop = driver.on(stage, ({ rpc }) => Promise.resolve(rpc === "delete" ? denied : undefined));
      assert.match(await guest.failDestroy().finally(stop), /not yours/);
    }
    await guest.destroy();
    assert.deepEqual(driver.rpcs(), ["create", "grant", "revoke", "delete", "delete", "delete"]);
    assert.equal(await owner.get("bucket"), undefined);
  });

  it("leaves a Retain Bucket Released, without finalizers, and able to be rebound by name [K07-097] [K07-089] [K07-017]", async () => {
    const { owner, guest } = await fixture.sharing({ bucketClass: { releasePolicy: "Retain" } });
    await guest.up();
    await owner.destroy();
    assert.equal(await owner.phase("bucket"), "Bound");
    await guest.destroy();
    await assertReleased(owner);

    driver.forget();
    assertCode(await owner.failUp(), "ForeignObject", "bucketInstanceName");
    await guest.up();
    assert.deepEqual(driver.rpcs(), ["grant"]);
    assert.deepEqual([await owner.finalizers("bucket"), await owner.phase("bucket")], [finalizers, "Bound"]);
    await guest.destroy();
    await assertReleased(owner);
  });

  it("uses the Bucket's policy at deletion time, and deletes nothing if the Bucket is missing [K07-039]", async () => {
    const patched = await fixture.deployed({ access: null });
    await patched.patch("bucket", { spec: { releasePolicy: "Retain" } });
    await patched.destroy();
    await assertReleased(patched);

    const lost = await fixture.deployed({ access: null });
    const uid = (await lost.get("bucketRequest"))?.metadata.uid;
    await lost.forceDelete("bucket");
    assert.match(await lost.destroy(), new RegExp(`${uid} .*${fixture.provisioner} is not deleted`));
    assert.deepEqual(driver.rpcs(), ["create", "create"]);
  });

  it("rejects the deletion of a request through which another stack is bound [K07-100]", async () => {
    const owner = await fixture.deployed({ access: null });
    const user = await fixture.tenant(owner.namespace);
    await user.up({ request: null, access: { bucketInstance: owner.bucketName } });
    const before = await owner.get("bucket");
    assertCode(await owner.failDestroy(), "BucketInUse", user.accessName);
    assert.deepEqual(await owner.get("bucket"), before);
    assert.deepEqual(driver.rpcs(), ["create", "grant"]);
  });

  it("has a bucket that awaits access before its first access and after its last [K07-081] [K07-094] [K07-108]", async () => {
    const tenant = await fixture.deployed({ access: null });
    const assertAwaitsAccess = async (...rpcs: string[]) => {
      const message = "the bucket is there; no access is bound to it";
      assert.deepEqual(driver.rpcs(), rpcs);
      assert.deepEqual(await tenant.status("bucketRequest"), { phase: "Creating" });
      assert.deepEqual(await tenant.status("bucket"), { phase: "Creating", message });
      assert.deepEqual((await tenant.spec("bucket"))["bindings"] ?? [], []);
    };
    await assertAwaitsAccess("create");
    assert.equal((await tenant.spec("bucketRequest"))["bucketInstanceName"], undefined);
    await tenant.up({});
    await tenant.up({ access: null });
    await assertAwaitsAccess("create", "grant", "revoke");
  });

  it("stops at a failed revoke, keeping everything up needs to restore the access [K07-090] [K07-092] [K07-016]", async () => {
    const tenant = await fixture.deployed();
    driver.reject("revoke", denied);
    assertCode(await tenant.failDestroy(), "DriverCallFailed", "not yours");
    assert.equal(await tenant.phase("bucketAccessRequest"), "Deleting");
    assert.deepEqual((await tenant.spec("bucket"))["bindings"], [
      `${tenant.accessName}:${tenant.namespace}/photos`,
    ]);
    for (const key of objectKeys) {
      const metadata = (await tenant.get(key))?.metadata;
      assert.deepEqual([metadata?.finalizers, metadata?.deletionTimestamp], [finalizers, undefined], key);
    }
    driver.forget();
    await tenant.up();
    await fixture.assertBound({
      stack: tenant.stack,
      namespace: tenant.namespace,
      driverNamespace: "default",
    });
    await tenant.destroy();
    assert.deepEqual(driver.rpcs(), ["revoke", "delete"]);
  });

  it("keeps a Secret under --replace, and revokes after it and the BucketAccess were deleted by hand [K07-093]", async () => {
    const { client } = fixture.cluster;
    const tenant = await fixture.deployed();
    const secret = { namespace: tenant.namespace, name: "web-creds" };
    const { uid } = (await client.get(secretKind, secret))?.metadata ?? assert.fail("there is no Secret");
    await tenant.up({}, { replace: "kubernetes:Secret::web" });
    assert.equal((await client.get(secretKind, secret))?.metadata.uid, uid);
    await client.delete(secretKind, secret);
    await tenant.forceDelete("bucketAccess");
    await tenant.destroy();
    assert.deepEqual(driver.rpcs(), ["create", "grant", "revoke", "delete"]);
  });

  it("reports manually deleted objects, does not recreate them, and completes their deletion [K07-103]", async () => {
    const tenant = await fixture.deployed();
    for (const key of objectKeys) await tenant.delete(key);
    const warnings = (await tenant.stack.refresh()).warnings.join("\n");
    for (const kind of ["BucketRequest", "Bucket", "BucketAccess"]) {
      assert.match(warnings, new RegExp(`^warning: ${kind} .*terminating since`, "m"));
    }
    assertCode(await tenant.failUp({ request: { protectData: false } }), "ObjectTerminating");
    await tenant.destroy();
    assert.deepEqual(driver.rpcs(), ["create", "grant", "revoke", "delete"]);
    for (const key of objectKeys) assert.equal(await tenant.get(key), undefined);
  });

  it("revokes a grant whose Bucket was deleted concurrently, and binds nothing [K07-083]", async () => {
    const tenant = await fixture.tenant();
    const bucket = { name: tenant.bucketName };
    const stop = driver.on("done", async ({ rpc }) => {
      if (rpc === "grant")
        await fixture.cluster.client.patchStatus(kinds.bucket, bucket, { phase: "Deleting" });
      return undefined;
    });
    assertCode(await tenant.failUp({}).finally(stop), "ObjectTerminating", "phase Deleting", "was revoked");
    assert.deepEqual(driver.rpcs(), ["create", "grant", "revoke"]);
    assert.deepEqual((await tenant.spec("bucket"))["bindings"] ?? [], []);
    assert.equal(driver.accounts.size, 0);
  });
});
