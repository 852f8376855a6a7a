import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import { readClaimId } from "../../../../provider/models/objectbucket/claim-state";
import { objectBucketKind } from "../../../../provider/models/objectbucket/kinds";
import { objectBucketNameOf } from "../../../../provider/models/objectbucket/names";
import { assertCode } from "../../../support/errors";
import { assertEnded } from "../../../support/faults/small-stack";
import { ClaimBench } from "../../../support/models/objectbucket/claim-harness";
import type { ClaimOptions } from "../../../support/models/objectbucket/claim-program";
import { beginRun, closeConnections } from "../../../support/run";

const name = "photos";

describe("changing the inputs of an existing claim (object bucket claims)", function () {
  this.timeout(300_000);
  before(() => {
    // The mask is process-wide, and earlier files in the batch register ordinary words as secrets.
    beginRun();
  });
  let bench: ClaimBench;

  before(async () => {
    bench = await ClaimBench.start();
  });

  beforeEach(async () => {
    bench = await bench.elsewhere();
    bench.workflow.driver.forget();
  });

  after(async () => {
    await closeConnections();
    await bench.workflow.stop();
  });

  const lastError = async (): Promise<string> =>
    (await bench.claimObject(name))?.metadata.annotations?.["pulumi-cosi/last-error"] ?? "";

  describe("bucket settings", () => {
    const resent = (maxObjects: string): ClaimOptions => ({
      inputs: { additionalConfig: { maxObjects }, configChange: "resend" },
      bucket: { parametersChange: "resend" },
    });

    it("are rejected if they change while the claim does not, and nothing is revoked [OBC-076]", async () => {
      const retained = { storageClass: { reclaimPolicy: "Retain" as const } };
      const stack = bench.stack(name, retained);
      assertEnded(await stack.up());
      const before = await bench.objects(name);
      const keys = bench.workflow.driver.liveKeys();
      bench.workflow.driver.forget();
      // The driver parameter that corresponds to emptyOnDelete.
      const emptied = { ...retained, bucket: { parameters: { tier: "gold", emptyOnDelete: "true" } } };
      const { stoppedAt, message } = await bench.edited(stack, name, emptied).up();
      assert.equal(stoppedAt, "bucket");
      assert.match(message, /\[ImmutableParameters\].*Revert/);
      assertEnded(await bench.edited(stack, name, retained).up());
      assert.deepEqual(bench.workflow.driver.rpcs(), []);
      assert.deepEqual(bench.workflow.driver.liveKeys(), keys);
      assert.deepEqual(await bench.objects(name), before);
    });

    it("are rejected without configChange, even after the driver rejected a resend [OBC-076]", async () => {
      const stack = bench.stack(name, resent("10"));
      assertEnded(await stack.up());
      const edited = bench.edited(stack, name, resent("20"));
      assertCode((await edited.up()).message, "BucketAlreadyExists", "ALREADY_EXISTS");
      bench.workflow.driver.forget();
      const silent = { inputs: { additionalConfig: { maxObjects: "20" } } };
      const { stoppedAt, message } = await bench.edited(edited, name, silent).up();
      assert.equal(stoppedAt, "bucket");
      assert.match(message, /\[ImmutableParameters\].*configChange "resend"/);
      assert.deepEqual(bench.workflow.driver.rpcs(), []);
    });

    it("are resent with their old values if it is unknown whether the driver applied the new ones [OBC-076]", async () => {
      const { driver } = bench.workflow;
      const stack = bench.stack(name, resent("10"));
      assertEnded(await stack.up());
      const { bucket } = readClaimId(stack.id("claim"));
      // A driver that accepts changed settings, but whose first response is lost.
      let isLost = true;
      const off = driver.on("received", (call) => {
        if (call.rpc !== "create") return Promise.resolve(undefined);
        driver.buckets.set(bucket, { name: bucket, parameters: call.request.parameters });
        return Promise.resolve(isLost ? { code: status.INTERNAL, message: "lost" } : undefined);
      });
      const edited = bench.edited(stack, name, resent("20"));
      const { stoppedAt, message } = await edited.up();
      assert.equal(stoppedAt, "bucket");
      assertCode(message, "DriverCallFailed", "lost", "send them again");
      assert.equal(driver.buckets.get(bucket)?.parameters.get("maxObjects"), "20");
      isLost = false;
      driver.forget();
      const reverted = bench.edited(edited, name, resent("10"));
      assertEnded(await reverted.up());
      assertEnded(await reverted.up());
      off();
      assert.deepEqual(driver.rpcs(), ["create"]);
      assert.equal(driver.buckets.get(bucket)?.parameters.get("maxObjects"), "10");
    });

    it("cannot change while the bucket's create is unconfirmed", async () => {
      const { driver } = bench.workflow;
      const stack = bench.stack(name, resent("10"));
      const off = driver.on("done", ({ rpc }) =>
        Promise.resolve(rpc === "create" ? { code: status.INTERNAL, message: "lost" } : undefined),
      );
      assert.equal((await stack.up()).stoppedAt, "bucket");
      off();
      driver.forget();
      const edited = bench.edited(stack, name, resent("20"));
      const { stoppedAt, message } = await edited.up();
      assert.equal(stoppedAt, "bucket");
      assert.match(message, /unconfirmed create/);
      assert.notEqual((await bench.claim(name))?.phase, "Bound");
      assertEnded(await bench.edited(edited, name, resent("10")).up());
      const { bucket } = readClaimId(stack.id("claim"));
      assert.equal(driver.buckets.get(bucket)?.parameters.get("maxObjects"), "10");
    });

    it("and revokes that the driver rejects are recorded on the claim, each with its reason [OBC-099]", async () => {
      const { driver } = bench.workflow;
      const stack = bench.stack(name, resent("10"));
      assertEnded(await stack.up());
      const edited = bench.edited(stack, name, resent("20"));
      assert.equal((await edited.up()).stoppedAt, "bucket");
      assert.match(await lastError(), /has other parameters.*\nDriverCreateBucket: ALREADY_EXISTS/);
      driver.refuse("revoke", { code: status.INVALID_ARGUMENT, message: "no revoke" });
      assert.equal((await edited.destroy()).stoppedAt, "access");
      assert.match(await lastError(), /no revoke.*\nDriverRevokeBucketAccess: INVALID_ARGUMENT/);
      assertEnded(await edited.destroy());
    });
  });

  it("keeps the bucket if the program sets its current name", async () => {
    const stack = bench.stack(name);
    assertEnded(await stack.up());
    const { bucket } = readClaimId(stack.id("claim"));
    bench.workflow.driver.forget();
    const given = { bucketName: bucket, generateBucketName: null };
    const named = bench.edited(stack, name, { inputs: given });
    assertEnded(await named.up());
    assertEnded(await bench.edited(named, name, {}).up());
    const labelled = bench.edited(named, name, { inputs: { ...given, labels: { team: "other" } } });
    assertEnded(await labelled.up());
    assert.deepEqual(bench.workflow.driver.rpcs(), []);
    assert.equal((await bench.claim(name))?.bucketName, bucket);
  });

  it("changes nothing if the class allows less than the claim already has", async () => {
    const policy = { additionalConfig: { bucketPolicy: '{"Version":"2012-10-17"}' } };
    const stack = bench.stack(name, { inputs: { ...policy, allowedAdditionalConfig: ["bucketPolicy"] } });
    assertEnded(await stack.up());
    bench.workflow.driver.forget();
    const less = { inputs: { ...policy, allowedAdditionalConfig: ["maxSize"], labels: { team: "other" } } };
    assertEnded(await bench.edited(stack, name, less).up());
    assert.deepEqual(bench.workflow.driver.rpcs(), []);
    assert.equal((await bench.claimObject(name))?.metadata.labels?.["team"], "other");
  });

  it("removes an annotation from all four objects when the program omits it [OBC-058]", async () => {
    const stack = bench.stack(name, { inputs: { annotations: { note: "of the user", cost: "4711" } } });
    assertEnded(await stack.up());
    const noted = async (): Promise<unknown[]> =>
      Object.values(await bench.objects(name)).map((object) => [
        object?.metadata.annotations?.["note"],
        object?.metadata.annotations?.["cost"],
      ]);
    assert.deepEqual(await noted(), Array(4).fill(["of the user", "4711"]));
    assertEnded(await bench.edited(stack, name, {}).up());
    assert.deepEqual(await noted(), Array(4).fill(["of the user", undefined]));
  });

  describe("an ObjectBucket without its claimRef", () => {
    const strip = () =>
      bench.workflow.cluster.client.patch(
        objectBucketKind,
        { name: objectBucketNameOf({ namespace: bench.namespace, name }) },
        { spec: { claimRef: null } },
      );

    it("is reported on refresh and repaired by the next up [OBC-081]", async () => {
      const stack = bench.stack(name);
      assertEnded(await stack.up());
      const before = (await bench.objectBucketObject(name))?.["spec"];
      bench.workflow.driver.forget();
      await strip();
      const refreshed = await stack.refresh();
      assertEnded(refreshed);
      assert.match(refreshed.warnings.join("\n"), /spec\.claimRef was changed/);
      assertEnded(await stack.up());
      assert.deepEqual((await bench.objectBucketObject(name))?.["spec"], before);
      assert.deepEqual(bench.workflow.driver.rpcs(), []);
    });

    it("is still deleted with its claim", async () => {
      const stack = bench.stack(name);
      assertEnded(await stack.up());
      await strip();
      assertEnded(await stack.destroy());
      assert.deepEqual(await bench.left(name), []);
    });
  });
});
