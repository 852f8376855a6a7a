import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import { readClaimId } from "../../../../provider/models/objectbucket/claim-state";
import { storageClassKind } from "../../../../provider/models/objectbucket/kinds";
import { assertCode } from "../../../support/errors";
import { assertSucceeded } from "../../../support/faults/small-stack";
import { ClaimHarness } from "../../../support/models/objectbucket/claim-harness";
import type { ClaimOptions } from "../../../support/models/objectbucket/claim-program";
import { closeConnections } from "../../../support/run";

describe("a bucket that is or may be shared (object bucket claims)", function () {
  this.timeout(180_000);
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

  describe("that a claim adopts", () => {
    /** Inputs with or without `onExistingBucket: "adopt"`. */
    const named = (isTaken: boolean, more: ClaimOptions = {}): ClaimOptions => ({
      ...more,
      inputs: {
        bucketName: theirs(),
        generateBucketName: null,
        takesBucket: isTaken,
        ...more.inputs,
      },
      bucket: { ...(isTaken ? { nameAsId: true } : {}), ...more.bucket },
    });
    const theirs = () => `theirs-${harness.namespace}`;
    /**
     * Creates the existing bucket.
     *
     * @param tier The class requests gold. The driver returns OK only for an identical create.
     */
    const isThere = (tier: string): void => {
      harness.workflow.driver.buckets.set(theirs(), {
        name: theirs(),
        parameters: new Map([["tier", tier]]),
      });
    };

    for (const [title, tier] of [
      ["that the driver told of", "iron"],
      ["that the driver did not tell of", "gold"],
    ] as const) {
      it(`is never deleted, even after the adopt option is removed: one ${title} [OBC-064]`, async () => {
        const { driver } = harness.workflow;
        isThere(tier);
        const stack = harness.stack("photos", named(true));
        assertSucceeded(await stack.up());
        assert.equal(stack.outputs("bucket")["adopted"], tier === "iron");
        const edited = harness.edited(stack, "photos", named(false));
        assertSucceeded(await edited.up());
        assert.equal(edited.outputs("claim")["takesBucket"], true);
        assert.deepEqual(driver.rpcs(), ["create", "grant"]);
        assertSucceeded(await edited.destroy());
        assert.deepEqual(driver.rpcs(), ["create", "grant", "revoke"]);
        assert.ok(driver.buckets.has(theirs()));
      });
    }

    for (const [title, tier, stops] of [
      ["its create was refused, as the driver told of it", "iron", true],
      ["a driver gave it out as new", "gold", false],
    ] as const) {
      it(`is adopted by a claim that is already in the state: ${title} [OBC-064]`, async () => {
        const { driver } = harness.workflow;
        isThere(tier);
        const stack = harness.stack("photos", named(false));
        const first = await stack.up();
        assert.equal(first.stoppedAt === "bucket", stops, first.message);
        const edited = harness.edited(stack, "photos", named(true));
        assertSucceeded(await edited.up());
        assert.equal(edited.outputs("bucket")["deletionPolicy"], "Retain");
        assertSucceeded(await edited.destroy());
        assert.ok(!driver.rpcs().includes("delete"), driver.rpcs().join());
        assert.ok(driver.buckets.has(theirs()));
      });
    }

    it("keeps its settings, even with resend [OBC-064]", async () => {
      const { driver } = harness.workflow;
      const options = (maxObjects: string): ClaimOptions =>
        named(true, {
          inputs: { additionalConfig: { maxObjects }, configChange: "resend" },
          bucket: { parametersChange: "resend" },
        });
      isThere("iron");
      const stack = harness.stack("photos", options("10"));
      assertSucceeded(await stack.up());
      driver.forget();
      const { message } = await harness.edited(stack, "photos", options("1")).up();
      assert.match(message, /\[ClaimImmutable\].*additionalConfig.*existing/);
      assert.deepEqual(driver.rpcs(), []);
      assert.deepEqual(driver.buckets.get(theirs())?.parameters, new Map([["tier", "iron"]]));
    });
  });

  it("is not taken from a claim that has no ObjectBucket yet, or deleted with the rejected claim [OBC-116]", async () => {
    const { driver } = harness.workflow;
    const bucketName = `shared-${harness.namespace}`;
    const explicit = { inputs: { bucketName, generateBucketName: null } };
    const first = harness.stack("first", explicit);
    driver.reject("grant", { code: status.INVALID_ARGUMENT, message: "not so" });
    assert.equal((await first.up()).stoppedAt, "access");
    assert.equal(await harness.objectBucket("first"), undefined);
    driver.forget();
    const second = harness.stack("second", explicit);
    const { stoppedAt, message } = await second.up();
    assert.equal(stoppedAt, "claim");
    assert.match(
      message,
      new RegExp(`\\[BucketInUse\\] Bucket ${bucketName} .* by ObjectBucketClaim .*/first`),
    );
    assertSucceeded(await second.destroy());
    assert.deepEqual(driver.rpcs(), []);
    assertSucceeded(await first.up());
    assert.ok(driver.buckets.has(bucketName));
    assert.equal((await harness.claim("first"))?.phase, "Bound");
  });

  it("is not deleted with its claim while another claim is bound to it", async () => {
    const { driver } = harness.workflow;
    const maker = harness.stack("maker");
    assertSucceeded(await maker.up());
    const { bucket } = readClaimId(maker.id("claim"));
    const parameters = { bucketName: bucket };
    const guest = harness.stack("guest", {
      storageClass: { name: `brown-${harness.namespace}`, reclaimPolicy: "Retain", parameters },
    });
    assertSucceeded(await guest.up());
    driver.forget();
    const { stoppedAt, message } = await maker.destroy();
    assert.equal(stoppedAt, "bucket");
    assertCode(message, "BucketInUse", bucket, /ObjectBucketClaim \S+\/guest/);
    assert.deepEqual(driver.rpcs(), ["revoke"]);
    assert.equal((await harness.claim("guest"))?.phase, "Bound");
    assertSucceeded(await guest.destroy());
    assertSucceeded(await maker.destroy());
    assert.deepEqual(driver.rpcs(), ["revoke", "revoke", "delete"]);
    assert.deepEqual(
      [await harness.remainingObjects("maker"), await harness.remainingObjects("guest")],
      [[], []],
    );
  });

  describe("that a class names", () => {
    it("is retained with a warning under an external class with policy Delete [OBC-086]", async () => {
      const { cluster, driver } = harness.workflow;
      const name = `elsewhere-${harness.namespace}`;
      const parameters = { bucketName: "archive" };
      await cluster.client.create(storageClassKind, {
        metadata: { name },
        provisioner: "cosi.objectbucket.io/fake.example.com",
        reclaimPolicy: "Delete",
        parameters,
      });
      const stack = harness.stack("photos", {
        storageClass: { name, parameters },
        inputs: { storageClass: null, storageClassName: name },
      });
      const up = await stack.up();
      assertSucceeded(up);
      assert.match(
        up.warnings.join("\n"),
        new RegExp(`StorageClass ${name} has reclaimPolicy Delete.*retained`),
      );
      assert.equal((await harness.objectBucket("photos"))?.reclaimPolicy, "Retain");
      driver.forget();
      assertSucceeded(await stack.destroy());
      assert.deepEqual(driver.rpcs(), ["revoke"]);
      await cluster.client.delete(storageClassKind, { name });
    });

    it("receives no settings, even on request [OBC-071]", async () => {
      const { driver } = harness.workflow;
      const options = (maxObjects: string): ClaimOptions => ({
        storageClass: { reclaimPolicy: "Retain", parameters: { bucketName: "archive" } },
        inputs: { additionalConfig: { maxObjects }, configChange: "resend" },
        bucket: { parametersChange: "resend" },
      });
      const stack = harness.stack("photos", options("10"));
      assertSucceeded(await stack.up());
      driver.forget();
      const { stoppedAt, message } = await harness.edited(stack, "photos", options("20")).up();
      assert.equal(stoppedAt, "claim");
      assert.match(message, /\[ClaimImmutable\].*additionalConfig.*existing/);
      assert.deepEqual(driver.rpcs(), []);
      assert.deepEqual((await harness.claim("photos"))?.additionalConfig, { maxObjects: "10" });
    });
  });
});
