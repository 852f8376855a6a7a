import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import { createSentAnnotation } from "../../../../provider/lifecycle/pending-operation";
import { bind } from "../../../../provider/models/cosi-2020-07/bindings";
import { assertCode } from "../../../support/errors";
import { emulateKubectl, kubectlCommands } from "../../../support/faults/kubectl";
import { kinds } from "../../../support/models/cosi-2020-07/crds";
import { Fixture202007 } from "../../../support/models/cosi-2020-07/fixture";
import type { StoringController } from "../../../support/models/cosi-2020-07/storing-controller";
import type { Tenant } from "../../../support/models/cosi-2020-07/tenant";

/** A permanent error: the driver reports that the call had no effect. */
const denied = { code: status.PERMISSION_DENIED, message: "not yours" };
/** One error per attempt, each leaving the outcome unknown. */
const lost = [1, 2, 3].map(() => ({ code: status.INTERNAL, message: "lost" }));

describe("interrupted and concurrent runs (COSI proposal of 2020-07-08)", function () {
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

  /** Runs an `up` whose writes fail, starting with a resource's first. @param passing Writes to let through first. */
  async function stopUpAt({ stack }: Tenant, label: RegExp, passing = 0): Promise<void> {
    let writes = 0;
    fixture.api.at = ({ stage }) =>
      stage === "before" && label.test(stack.running ?? "") && ++writes > passing
        ? { code: 403, reason: "Forbidden", message: "stopped here" }
        : undefined;
    assert.match((await stack.up()).message, /stopped here/);
    fixture.api.at = () => undefined;
  }

  /** A stack whose `up` was killed before Pulumi recorded the grant. */
  async function killedAfterGrant(): Promise<Tenant> {
    const tenant = await fixture.tenant();
    tenant.write({});
    await stopUpAt(tenant, /^(source|copy)$/);
    tenant.stack.forget("access");
    return tenant;
  }

  async function assertGone(owner: Tenant): Promise<void> {
    assert.deepEqual(
      [await owner.get("bucket"), driver.buckets.size, driver.accounts.size],
      [undefined, 0, 0],
    );
  }

  describe("a grant in progress", () => {
    it("defers the owner's deletion of the Bucket like a binding, until the access is deleted [K07-095]", async () => {
      const { owner, guest } = await fixture.sharing();
      await stopUpAt(guest, /^binding$/);
      assert.match(await owner.destroy(), new RegExp(`still bound: ${guest.accessName}`));
      assertCode(await guest.failUp(), "ObjectTerminating", "being deleted");
      assert.deepEqual(driver.rpcs(), ["create", "grant"]);
      await guest.destroy();
      await assertGone(owner);
    });

    it("remains in the state if rejected while the Bucket is pending deletion, which its delete completes", async () => {
      const { owner, guest } = await fixture.sharing();
      const stop = driver.on("received", async () => {
        stop();
        await owner.destroy();
        return denied;
      });
      assertCode(await guest.failUp(), "DriverCallFailed", "not yours");
      assert.deepEqual([owner.stack.state().size, driver.buckets.size], [0, 1]);
      await guest.destroy();
      assert.deepEqual(driver.rpcs(), ["create", "grant", "delete"]);
      await assertGone(owner);
    });

    it("is not bound to another Bucket that took the name, nor through a deleted request [K07-083]", async () => {
      const tenant = await fixture.tenant();
      await fixture.createAdminBucket(tenant);
      tenant.write({ request: { bucketInstanceName: tenant.bucketName } });
      await stopUpAt(tenant, /^binding$/);
      await tenant.forceDelete("bucket");
      await fixture.createAdminBucket(tenant, {
        protocol: { protocolSignature: "s3", s3: { bucketName: "two" } },
      });
      const before = await tenant.get("bucket");
      assertCode(await tenant.failUp(), "ForeignObject", "recreated");
      await tenant.forceDelete("bucketRequest");
      assertCode(await tenant.failUp(), "ObjectMissing", "BucketRequest");
      assert.deepEqual(await tenant.get("bucket"), before);
      await tenant.destroy();
      assert.deepEqual(
        driver.requests().revoke.map(({ bucketName }) => bucketName),
        ["legacy"],
      );
    });
  });

  describe("an access that a killed up did not record", () => {
    it("stops destroy until an up has recovered it, because the Bucket would remain bound [K07-141]", async () => {
      const tenant = await killedAfterGrant();
      const before = await tenant.get("bucketAccess");
      assert.match(await tenant.failDestroy(), /\[UntrackedResource\](?!.*kubectl).* account.*`pulumi up/);
      assert.deepEqual(await tenant.get("bucketAccess"), before);
      await tenant.up();
      await fixture.assertBound({
        stack: tenant.stack,
        namespace: tenant.namespace,
        driverNamespace: "default",
      });
      await tenant.destroy();
      await assertGone(tenant);
    });

    it("enters the state if the next up rejects it, and destroy revokes it [K07-144]", async () => {
      const tenant = await killedAfterGrant();
      await tenant.delete("bucket");
      assertCode(await tenant.failUp(), "ObjectTerminating", tenant.bucketName, "being deleted");
      await tenant.destroy();
      await assertGone(tenant);
    });

    it("does not block the Bucket forever if its grant was never sent", async () => {
      const tenant = await fixture.tenant();
      tenant.write({});
      await stopUpAt(tenant, /^access$/, 1);
      tenant.stack.forget("access");
      assert.deepEqual(driver.rpcs(), ["create"]);
      assertCode(await tenant.failDestroy(), "UntrackedResource");
      await tenant.up();
      await tenant.destroy();
      await assertGone(tenant);
    });
  });

  describe("a bucket that a killed up did not record", () => {
    it("stays bound to another stack if the repeated create fails, and is recovered by the next up [K07-141]", async () => {
      const { owner, guest } = await fixture.sharing();
      await guest.up();
      owner.stack.forget("bucket");
      assertCode(await owner.failDestroy(), "UntrackedResource");
      await owner.patch("bucket", { metadata: { annotations: { [createSentAnnotation]: null } } });
      driver.reject("create", denied);
      assertCode(await owner.failUp(), "DriverCallFailed", "not yours");
      assert.deepEqual(
        [await owner.phase("bucket"), await owner.finalizers("bucket")],
        ["Bound", ["cosi.io/finalizer"]],
      );
      await owner.up();
      assert.deepEqual([await owner.phase("bucket"), driver.buckets.size], ["Bound", 1]);
      for (const tenant of [owner, guest]) await tenant.destroy();
      await assertGone(owner);
    });

    it("is retained with its object by the command that destroy suggests", async () => {
      const tenant = await fixture.deployed({ access: null });
      tenant.stack.forget("bucket");
      const [command = assert.fail("no command")] = kubectlCommands((await tenant.failDestroy()).trim());
      await emulateKubectl(fixture.cluster.client, [kinds.bucket], command);
      await tenant.destroy();
      assert.notEqual(await tenant.get("bucket"), undefined);
      assert.deepEqual(driver.rpcs(), ["create"]);
    });
  });

  it("does not let another stack join a Bucket before its backend bucket exists [K07-082]", async () => {
    const [owner, guest] = [await fixture.tenant(), await fixture.tenant()];
    driver.reject("create", denied);
    await owner.failUp({
      bucketClass: { additionalPermittedNamespaces: [{ name: guest.namespace }] },
      access: null,
    });
    assertCode(await guest.failUp({ request: { bucketInstanceName: owner.bucketName } }), "BucketNotReady");
    for (const tenant of [owner, guest]) await tenant.up();
    assert.deepEqual(driver.rpcs(), ["create", "create", "grant"]);
  });

  it("publishes no credentials after a revoke with an unknown outcome, until a refresh reissues them", async () => {
    const tenant = await fixture.deployed();
    driver.reject("revoke", ...lost);
    await tenant.failDestroy();
    assertCode(await tenant.failUp(), "CredentialsRevoked", "pulumi up --refresh");
    await tenant.up({}, { refresh: true });
    assert.deepEqual([driver.rpcs().at(-1), await tenant.phase("bucketAccess")], ["grant", "Bound"]);
    await tenant.destroy();
    await assertGone(tenant);
  });

  it("moves a Secret but reissues no credentials while the Bucket is pending deletion, which would delete the data", async () => {
    const { owner, guest } = await fixture.sharing();
    await guest.up();
    await owner.destroy();
    await guest.up({
      request: { bucketInstanceName: owner.bucketName },
      access: { accessSecretName: "moved" },
    });
    assert.deepEqual(driver.rpcs(), ["create", "grant"]);
    driver.reject("revoke", ...lost);
    await guest.failDestroy();
    driver.forget();
    assertCode((await guest.stack.up({ refresh: true })).message, "CredentialsRevoked", "Cannot reissue");
    assert.deepEqual(driver.rpcs(), []);
    await guest.destroy();
    await assertGone(owner);
  });

  it("grants no access after a delete with an unknown outcome, and lets destroy resume", async () => {
    const tenant = await fixture.deployed({ access: null });
    driver.reject("delete", ...lost);
    assertCode(await tenant.failDestroy(), "DriverCallFailed", "lost");
    assertCode(await tenant.failUp({}), "ObjectTerminating", "phase Deleting");
    await tenant.destroy();
    await assertGone(tenant);
  });

  it("completes a deferred deletion without touching a newer Bucket of the same name", async () => {
    const { owner, guest } = await fixture.sharing();
    await guest.up();
    await owner.destroy();
    const stop = driver.on("done", async ({ rpc }) => {
      if (rpc !== "delete") return undefined;
      // Someone else completes the deletion, and the owner recreates the Bucket.
      await owner.patch("bucket", { metadata: { finalizers: [] } });
      await owner.up();
      return undefined;
    });
    await guest.destroy().finally(stop);
    assert.deepEqual(
      [await owner.phase("bucket"), await owner.finalizers("bucket")],
      ["Creating", ["cosi.io/finalizer"]],
    );
  });

  it("binds recreated requests to the same bucket and account", async () => {
    const tenant = await fixture.deployed();
    for (const key of ["bucketRequest", "bucketAccessRequest"] as const) await tenant.forceDelete(key);
    await tenant.up({}, { refresh: true });
    assert.deepEqual(driver.rpcs(), ["create", "grant"]);
    await fixture.assertBound({
      stack: tenant.stack,
      namespace: tenant.namespace,
      driverNamespace: "default",
    });
    await tenant.destroy();
    await assertGone(tenant);
  });

  it("writes all forty concurrent bindings of one Bucket [K07-018]", async () => {
    const tenant = await fixture.tenant();
    await fixture.createAdminBucket(tenant);
    const entries = Array.from({ length: 40 }, (_, index) => `bucketaccess-${index}-app:app/photos`);
    await Promise.all(entries.map((entry) => bind(fixture.cluster.client, kinds, tenant.bucketName, entry)));
    assert.deepEqual(new Set((await tenant.spec("bucket"))["bindings"] as string[]), new Set(entries));
  });
});
