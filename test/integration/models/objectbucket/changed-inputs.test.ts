import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import { readClaimId } from "../../../../provider/models/objectbucket/claim-state";
import { objectBucketKind } from "../../../../provider/models/objectbucket/kinds";
import { objectBucketNameOf } from "../../../../provider/models/objectbucket/names";
import { assertCode } from "../../../support/errors";
import { assertSucceeded } from "../../../support/faults/small-stack";
import { ClaimHarness } from "../../../support/models/objectbucket/claim-harness";
import type { ClaimOptions } from "../../../support/models/objectbucket/claim-program";
import { beginRun, closeConnections } from "../../../support/run";

const name = "photos";

describe("changing the inputs of an existing claim (object bucket claims)", function () {
  this.timeout(300_000);
  before(() => {
    // The mask is process-wide, and earlier files in the batch register ordinary words as secrets.
    beginRun();
  });
  let harness: ClaimHarness;

  before(async () => {
    harness = await ClaimHarness.start();
  });

  beforeEach(async () => {
    harness = await harness.inNewNamespace();
    harness.workflow.driver.forget();
  });

  after(async () => {
    await closeConnections();
    await harness.workflow.stop();
  });

  const lastError = async (): Promise<string> =>
    (await harness.claimObject(name))?.metadata.annotations?.["pulumi-cosi/last-error"] ?? "";

  describe("bucket settings", () => {
    const resent = (maxObjects: string): ClaimOptions => ({
      inputs: { additionalConfig: { maxObjects }, configChange: "resend" },
      bucket: { parametersChange: "resend" },
    });

    it("are rejected if they change while the claim does not, and nothing is revoked [OBC-076]", async () => {
      const retained = { storageClass: { reclaimPolicy: "Retain" as const } };
      const stack = harness.stack(name, retained);
      assertSucceeded(await stack.up());
      const before = await harness.objects(name);
      const keys = harness.workflow.driver.liveKeys();
      harness.workflow.driver.forget();
      // The driver parameter that corresponds to emptyOnDelete.
      const emptied = { ...retained, bucket: { parameters: { tier: "gold", emptyOnDelete: "true" } } };
      const { stoppedAt, message } = await harness.edited(stack, name, emptied).up();
      assert.equal(stoppedAt, "bucket");
      assert.match(message, /\[ImmutableParameters\].*Revert/);
      assertSucceeded(await harness.edited(stack, name, retained).up());
      assert.deepEqual(harness.workflow.driver.rpcs(), []);
      assert.deepEqual(harness.workflow.driver.liveKeys(), keys);
      assert.deepEqual(await harness.objects(name), before);
    });

    it("are rejected before the claim is written if an expiry loses its filter", async () => {
      const expiring = (Filter: object): ClaimOptions => {
        const Rules = [{ ID: "tmp", Status: "Enabled", Filter, Expiration: { Days: 1 } }];
        const additionalConfig = { bucketLifecycle: JSON.stringify({ Rules }) };
        return {
          inputs: { additionalConfig, allowedAdditionalConfig: ["bucketLifecycle"], configChange: "resend" },
          bucket: { parametersChange: "resend" },
        };
      };
      const stack = harness.stack(name, expiring({ Prefix: "tmp/" }));
      assertSucceeded(await stack.up());
      const before = await harness.objects(name);
      harness.workflow.driver.forget();
      assertCode((await harness.edited(stack, name, expiring({})).up()).message, "DataProtected", "Rules[0]");
      assert.deepEqual(harness.workflow.driver.rpcs(), []);
      assert.deepEqual(await harness.objects(name), before);
    });

    it("are rejected without configChange, even after the driver rejected a resend [OBC-076]", async () => {
      const stack = harness.stack(name, resent("10"));
      assertSucceeded(await stack.up());
      const edited = harness.edited(stack, name, resent("20"));
      assertCode((await edited.up()).message, "BucketAlreadyExists", "ALREADY_EXISTS");
      harness.workflow.driver.forget();
      const silent = { inputs: { additionalConfig: { maxObjects: "20" } } };
      const { stoppedAt, message } = await harness.edited(edited, name, silent).up();
      assert.equal(stoppedAt, "bucket");
      assert.match(message, /\[ImmutableParameters\].*configChange "resend"/);
      assert.deepEqual(harness.workflow.driver.rpcs(), []);
    });

    it("are resent with their old values if it is unknown whether the driver applied the new ones [OBC-076]", async () => {
      const { driver } = harness.workflow;
      const stack = harness.stack(name, resent("10"));
      assertSucceeded(await stack.up());
      const { bucket } = readClaimId(stack.id("claim"));
      // A driver that accepts changed settings, but whose first response is lost.
      let isLost = true;
      const off = driver.on("received", (call) => {
        if (call.rpc !== "create") return Promise.resolve(undefined);
        driver.buckets.set(bucket, { name: bucket, parameters: call.request.parameters });
        return Promise.resolve(isLost ? { code: status.INTERNAL, message: "lost" } : undefined);
      });
      const edited = harness.edited(stack, name, resent("20"));
      const { stoppedAt, message } = await edited.up();
      assert.equal(stoppedAt, "bucket");
      assertCode(message, "DriverCallFailed", "lost", "send them again");
      assert.equal(driver.buckets.get(bucket)?.parameters.get("maxObjects"), "20");
      isLost = false;
      driver.forget();
      const reverted = harness.edited(edited, name, resent("10"));
      assertSucceeded(await reverted.up());
      assertSucceeded(await reverted.up());
      off();
      assert.deepEqual(driver.rpcs(), ["create"]);
      assert.equal(driver.buckets.get(bucket)?.parameters.get("maxObjects"), "10");
    });

    it("cannot change while the bucket's create is unconfirmed", async () => {
      const { driver } = harness.workflow;
      const stack = harness.stack(name, resent("10"));
      const off = driver.on("done", ({ rpc }) =>
        Promise.resolve(rpc === "create" ? { code: status.INTERNAL, message: "lost" } : undefined),
      );
      assert.equal((await stack.up()).stoppedAt, "bucket");
      off();
      driver.forget();
      const edited = harness.edited(stack, name, resent("20"));
      const { stoppedAt, message } = await edited.up();
      assert.equal(stoppedAt, "bucket");
      assert.match(message, /unconfirmed create/);
      assert.notEqual((await harness.claim(name))?.phase, "Bound");
      assertSucceeded(await harness.edited(edited, name, resent("10")).up());
      const { bucket } = readClaimId(stack.id("claim"));
      assert.equal(driver.buckets.get(bucket)?.parameters.get("maxObjects"), "10");
    });

    it("and revokes that the driver rejects are recorded on the claim, each with its reason [OBC-099]", async () => {
      const { driver } = harness.workflow;
      const stack = harness.stack(name, resent("10"));
      assertSucceeded(await stack.up());
      const edited = harness.edited(stack, name, resent("20"));
      assert.equal((await edited.up()).stoppedAt, "bucket");
      assert.match(await lastError(), /has other parameters.*\nDriverCreateBucket: ALREADY_EXISTS/);
      driver.reject("revoke", { code: status.INVALID_ARGUMENT, message: "no revoke" });
      assert.equal((await edited.destroy()).stoppedAt, "access");
      assert.match(await lastError(), /no revoke.*\nDriverRevokeBucketAccess: INVALID_ARGUMENT/);
      assertSucceeded(await edited.destroy());
    });
  });

  it("keeps the bucket if the program sets its current name", async () => {
    const stack = harness.stack(name);
    assertSucceeded(await stack.up());
    const { bucket } = readClaimId(stack.id("claim"));
    harness.workflow.driver.forget();
    const given = { bucketName: bucket, generateBucketName: null };
    const named = harness.edited(stack, name, { inputs: given });
    assertSucceeded(await named.up());
    assertSucceeded(await harness.edited(named, name, {}).up());
    const labelled = harness.edited(named, name, { inputs: { ...given, labels: { team: "other" } } });
    assertSucceeded(await labelled.up());
    assert.deepEqual(harness.workflow.driver.rpcs(), []);
    assert.equal((await harness.claim(name))?.bucketName, bucket);
  });

  it("changes nothing if the class allows less than the claim already has", async () => {
    const policy = { additionalConfig: { bucketPolicy: '{"Version":"2012-10-17"}' } };
    const stack = harness.stack(name, { inputs: { ...policy, allowedAdditionalConfig: ["bucketPolicy"] } });
    assertSucceeded(await stack.up());
    harness.workflow.driver.forget();
    const less = { inputs: { ...policy, allowedAdditionalConfig: ["maxSize"], labels: { team: "other" } } };
    assertSucceeded(await harness.edited(stack, name, less).up());
    assert.deepEqual(harness.workflow.driver.rpcs(), []);
    assert.equal((await harness.claimObject(name))?.metadata.labels?.["team"], "other");
  });

  it("removes an annotation from all four objects when the program omits it [OBC-058]", async () => {
    const stack = harness.stack(name, { inputs: { annotations: { note: "of the user", cost: "4711" } } });
    assertSucceeded(await stack.up());
    const noted = async (): Promise<unknown[]> =>
      Object.values(await harness.objects(name)).map((object) => [
        object?.metadata.annotations?.["note"],
        object?.metadata.annotations?.["cost"],
      ]);
    assert.deepEqual(await noted(), Array(4).fill(["of the user", "4711"]));
    assertSucceeded(await harness.edited(stack, name, {}).up());
    assert.deepEqual(await noted(), Array(4).fill(["of the user", undefined]));
  });

  describe("an ObjectBucket without its claimRef", () => {
    const strip = () =>
      harness.workflow.cluster.client.patch(
        objectBucketKind,
        { name: objectBucketNameOf({ namespace: harness.namespace, name }) },
        { spec: { claimRef: null } },
      );

    it("is reported on refresh and repaired by the next up [OBC-081]", async () => {
      const stack = harness.stack(name);
      assertSucceeded(await stack.up());
      const before = (await harness.objectBucketObject(name))?.["spec"];
      harness.workflow.driver.forget();
      await strip();
      const refreshed = await stack.refresh();
      assertSucceeded(refreshed);
      assert.match(refreshed.warnings.join("\n"), /spec\.claimRef was changed/);
      assertSucceeded(await stack.up());
      assert.deepEqual((await harness.objectBucketObject(name))?.["spec"], before);
      assert.deepEqual(harness.workflow.driver.rpcs(), []);
    });

    it("is still deleted with its claim", async () => {
      const stack = harness.stack(name);
      assertSucceeded(await stack.up());
      await strip();
      assertSucceeded(await stack.destroy());
      assert.deepEqual(await harness.remainingObjects(name), []);
    });
  });
});
