import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import { finalizers } from "../../../../provider/models/objectstorage-v1alpha1/kinds";
import { newNamespace } from "../../../support/kubernetes/shared-cluster";
import { failedResource, Lifecycle, printed, wire, type Properties } from "../../../support/lifecycle";
import {
  assertFailed,
  EditableClaim,
  untilSecret,
  withoutRetries,
} from "../../../support/models/objectstorage/editable-claim";
import { ObjectStorageFixture } from "../../../support/models/objectstorage/fixture";
import { claimedBucket } from "../../../support/models/objectstorage/objects";
import type { StoringDriver } from "../../../support/models/objectstorage/storing-driver";
import type { RunResult } from "../../../support/program-stack";
import { bucketProvider } from "../../../support/providers";
import { beginRun, closeConnections } from "../../../support/run";
import { driverReference } from "../../../support/settings";

const down = { code: status.UNAVAILABLE, message: "the store is down" };
const denied = { code: status.PERMISSION_DENIED, message: "not yours" };

describe("failed and killed calls of a claim and its access, on a real API server with a simulated engine", () => {
  let fixture: ObjectStorageFixture;
  let driver: StoringDriver;

  before(async () => {
    fixture = await ObjectStorageFixture.start();
    ({ driver } = fixture);
  });
  beforeEach(() => {
    fixture.reset();
    driver.mintsKeyPerGrant = false;
  });
  after(async () => {
    await closeConnections();
    await fixture.stop();
  });

  /** Asserts that the state and the Secret have the only valid key. */
  async function assertGranted(claim: EditableClaim): Promise<void> {
    const { accountId: accountID, accessKeyId } = claim.stack.outputs("access");
    assert.deepEqual([driver.liveKeys(), await claim.keyInSecret()], [[accessKeyId], accessKeyId]);
    assert.deepEqual(await claim.status("access"), { accountID, accessGranted: true });
  }

  it("checks the driver name before create, grant, revoke and delete, and sends nothing to a different driver [OS1-052] [CASE-C29]", async () => {
    const right = driver.name;
    async function assertNotSent(rpc: string, run: () => Promise<RunResult>): Promise<void> {
      await driver.restartAs("other.example.com");
      driver.forget();
      const result = await run();
      const calls = driver.fake.paths();
      await driver.restartAs(right);
      const names = ['driver "fake.example.com"', 'name "other.example.com"'];
      assertFailed(result, "WrongDriver", `\n${rpc} for `, "not sent", ...names);
      assert.deepEqual(calls, ["DriverGetInfo"]);
    }

    const claim = await EditableClaim.deploy(fixture, { claim: false, access: false });
    await assertNotSent("DriverCreateBucket", () => claim.edit({ claim: {} }).stack.up());
    assert.deepEqual(await claim.finalizers("bucket"), []);
    await claim.up();
    await assertNotSent("DriverGrantBucketAccess", () => claim.edit({ access: {} }).stack.up());
    assert.deepEqual(await claim.finalizers("access"), []);
    await claim.up();
    await assertNotSent("DriverRevokeBucketAccess", () => claim.edit({ access: false }).stack.up());
    await claim.up();
    await assertNotSent("DriverDeleteBucket", () => claim.stack.destroy());
    await claim.destroy();
  });

  it("sends the same name in three failed attempts, a killed run and the next run [OS1-034] [CASE-C03]", async () => {
    const claim = await EditableClaim.declare(fixture);
    driver.reject("create", down, down, down);
    driver.reject("grant", down, down, down);
    assert.equal((await claim.stack.up({ killAfter: 4 })).stoppedAt, "bucket");
    assert.equal((await claim.stack.up({ killAfter: 5 })).stoppedAt, "access");
    await claim.up();
    const { create, grant } = driver.requests();
    assert.deepEqual(
      [create, grant].map((requests) => requests.map(({ name }) => name)),
      [`bucket-${await claim.uid("claim")}`, `ba-${await claim.uid("access")}`].map((name) =>
        Array.from({ length: 5 }, () => name),
      ),
    );
    assert.equal(driver.buckets.size, 1);
  });

  it("grants the same account again, leaving one key, if a run was killed before storing it [OS1-056]", async () => {
    const claim = await EditableClaim.declare(fixture);
    assert.equal((await claim.stack.up({ killAfter: 2 })).stoppedAt, "access");
    assert.equal(await claim.status("access"), undefined);
    await claim.up();
    assert.deepEqual(driver.rpcs(), ["create", "grant", "grant"]);
    await assertGranted(claim);
  });

  it("revokes the account and grants again, leaving one key, if a run was killed after storing it [OS1-056] [GRPC-055]", async () => {
    driver.mintsKeyPerGrant = true;
    const claim = await EditableClaim.declare(fixture);
    assert.equal((await claim.stack.up(untilSecret)).stoppedAt, "Secret");
    claim.stack.forget("access");
    const accountID = `ba-${await claim.uid("access")}`;
    assert.deepEqual(await claim.status("access"), { accountID, accessGranted: false });
    const lost = driver.liveKeys();
    await claim.up();
    assert.deepEqual(driver.rpcs(), ["create", "grant", "revoke", "grant"]);
    assert.equal(driver.requests().revoke[0]?.accountId, accountID);
    await assertGranted(claim);
    assert.notDeepEqual(driver.liveKeys(), lost);
  });

  it("reports the RPC, code, message and object of a rejected create and grant, and marks the objects as not ready [OS1-080]", async () => {
    const claim = await EditableClaim.declare(fixture);
    driver.reject("create", denied);
    driver.reject("grant", denied);
    const create = /not yours.*\n *DriverCreateBucket: PERMISSION_DENIED/;
    assertFailed(await claim.stack.up(), "DriverCallFailed", create, `BucketClaim ${claim.namespace}/photos`);
    assert.deepEqual(await claim.status("claim"), { bucketName: claim.bucketName, bucketReady: false });
    assert.deepEqual(await claim.status("bucket"), { bucketReady: false });

    const grant = /not yours.*\n *DriverGrantBucketAccess: PERMISSION_DENIED/;
    assertFailed(await claim.stack.up(), "DriverCallFailed", grant, `BucketAccess ${claim.namespace}/rw`);
    assert.deepEqual(await claim.status("access"), { accessGranted: false });
    assert.equal(await claim.find("secret"), undefined);
  });

  it("names the existingBucketID of a static bucket that the driver does not know [OS1-059]", async () => {
    const more = `
      const protocols = ["S3"];
      const existingBucket = new Bucket("old", { name: namespace, bucketClass, existingBucketId: "old-2019", protocols });
      const old = new BucketClaim("old", { namespace, existingBucket, protocols });
      new BucketAccess("old", { namespace, bucketClaim: old, bucketAccessClass, credentialsSecretName: "old" });`;
    const claim = await EditableClaim.declare(fixture, { claim: false, more });
    driver.reject("grant", { code: status.NOT_FOUND, message: "no such bucket" });
    assertFailed(
      await claim.stack.up(),
      "DriverCallFailed",
      /no such bucket.*\n *\w+: NOT_FOUND/,
      `bucket old-2019 (existingBucketID of Bucket ${claim.namespace})`,
    );
    assert.deepEqual(driver.rpcs(), ["grant"]);
  });

  it("keeps the objects of a failed revoke or delete, and the next destroy repeats no finished step [OS1-066] [OS1-073]", async () => {
    const claim = await EditableClaim.deploy(fixture, { driver: withoutRetries });
    /** Asserts the finalizers of an object whose deletion has not begun. */
    async function assertHeld(object: "claim" | "bucket" | "access", ...expected: string[]): Promise<void> {
      assert.equal((await claim.get(object)).metadata.deletionTimestamp, undefined);
      assert.deepEqual(await claim.finalizers(object), expected.sort());
    }

    driver.forget();
    driver.reject("revoke", denied);
    assertFailed(await claim.stack.destroy(), "DriverCallFailed", "DriverRevokeBucketAccess");
    assert.equal(await claim.find("secret"), undefined);
    await assertHeld("access", finalizers.access);
    await assertHeld("bucket", finalizers.bucket, finalizers.bucketInUse);
    await assertHeld("claim", finalizers.claim);
    await claim.up();
    await assertGranted(claim);
    assert.deepEqual(driver.rpcs(), ["revoke"]);

    driver.forget();
    driver.reject("delete", down);
    assertFailed(await claim.stack.destroy(), "DriverCallFailed", "DriverDeleteBucket: UNAVAILABLE");
    assert.equal(await claim.find("access"), undefined);
    await assertHeld("bucket", finalizers.bucket);
    await assertHeld("claim", finalizers.claim);
    await claim.destroy();
    assert.deepEqual(driver.rpcs(), ["revoke", "delete", "delete"]);
  });

  // The simulated engine runs one step at a time, and stops at the first failure.
  it("has one bucket for each of fifty claims after ten concurrent creates have failed, and deletes them all [OS1-065]", async () => {
    const bucket = new Lifecycle(bucketProvider);
    const namespace = await newNamespace(fixture.cluster);
    const common = { driver: driverReference(driver.fake.endpoint), deletionPolicy: "Delete" };
    const claims = await Promise.all(
      Array.from({ length: 50 }, async (_, index) => {
        const objects = await claimedBucket(fixture.cluster, namespace, `c${index}`);
        return { ...common, logicalName: `c${index}`, name: objects.bucket.name, objects };
      }),
    );
    const names = claims.map(({ name }) => name);
    // The driver rejects five creates. It performs five others, but their responses are lost.
    const [rejected, lost] = [names.slice(0, 5), names.slice(5, 10)];
    const stops = [
      driver.on("received", ({ rpc, request }) =>
        Promise.resolve(rpc === "create" && rejected.includes(request.name) ? denied : undefined),
      ),
      driver.on("done", ({ rpc, request }) =>
        Promise.resolve(
          rpc === "create" && lost.includes(request.name) ? { code: status.UNKNOWN } : undefined,
        ),
      ),
    ];
    beginRun();
    const first = await Promise.all(
      claims.map(async (inputs): Promise<Properties | undefined> => {
        const created = bucket.create(inputs);
        if (lost.includes(inputs.name)) return wire((await failedResource(created)).properties);
        if (!rejected.includes(inputs.name)) return (await created).outputs;
        await assert.rejects(created, /PERMISSION_DENIED/);
        return undefined;
      }),
    );
    for (const stop of stops) stop();
    assert.equal(driver.buckets.size, 45);

    await printed(async () => {
      beginRun();
      const second = await Promise.all(
        claims.map(async (inputs, index) => {
          const stored = first[index];
          if (stored === undefined) return (await bucket.create(inputs)).outputs;
          const { changes } = await bucket.diff(stored, (await bucket.check(stored, inputs)).inputs);
          return changes === true ? bucket.update(stored, inputs) : stored;
        }),
      );
      assert.deepEqual([...driver.buckets.keys()].sort(), names.toSorted());
      assert.deepEqual(
        second.map(({ bucketId }) => bucketId),
        names,
      );
      beginRun();
      await Promise.all(second.map((outputs) => bucket.delete(outputs)));
    });
    assert.equal(driver.buckets.size, 0);
  });
});
