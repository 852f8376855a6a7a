import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import { readClaimId } from "../../../../provider/models/objectbucket/claim-state";
import { storageClassKind } from "../../../../provider/models/objectbucket/kinds";
import type { Properties } from "../../../support/lifecycle";
import { assertCode } from "../../../support/errors";
import { assertSucceeded } from "../../../support/program-stack";
import { ClaimHarness, type ClaimOptions } from "../../../support/models/objectbucket/claim-harness";

describe("a bucket that is or may be shared (object bucket claims)", function () {
  this.timeout(180_000);
  let harness: ClaimHarness;

  before(async () => {
    harness = await ClaimHarness.start();
  });

  beforeEach(async () => {
    harness = await harness.inNewNamespace();
    harness.driver.forget();
  });

  after(() => harness.stop());

  describe("that a claim adopts", () => {
    /** Inputs with or without `onExistingBucket: "adopt"`. */
    const named = (isTaken: boolean, more: Properties = {}): ClaimOptions => ({
      claim: { bucketName: theirs(), ...(isTaken && { onExistingBucket: "adopt" }), ...more },
    });
    const theirs = () => `theirs-${harness.namespace}`;
    /**
     * Creates the existing bucket.
     *
     * @param tier The class requests gold. The driver returns OK only for an identical create.
     */
    const isThere = (tier: string): void => {
      harness.driver.buckets.set(theirs(), {
        name: theirs(),
        parameters: new Map([["tier", tier]]),
      });
    };

    for (const [title, tier] of [
      ["that the driver told of", "iron"],
      ["that the driver did not tell of", "gold"],
    ] as const) {
      it(`is never deleted, even after the adopt option is removed: one ${title} [OBC-064]`, async () => {
        const { driver } = harness;
        isThere(tier);
        const stack = await harness.stack("photos", named(true));
        assertSucceeded(await stack.up());
        assert.equal(stack.outputs("bucket")["adopted"], tier === "iron");
        assert.equal(driver.requests().grant[0]?.bucketId, theirs());
        stack.edit(named(false));
        assertSucceeded(await stack.up());
        assert.equal(stack.outputs("claim")["takesBucket"], true);
        assert.deepEqual(driver.rpcs(), ["create", "grant"]);
        assertSucceeded(await stack.destroy());
        assert.deepEqual(driver.rpcs(), ["create", "grant", "revoke"]);
        assert.ok(driver.buckets.has(theirs()));
      });
    }

    for (const [title, tier, stops] of [
      ["its create was refused, as the driver told of it", "iron", true],
      ["a driver gave it out as new", "gold", false],
    ] as const) {
      it(`is adopted by a claim that is already in the state: ${title} [OBC-064]`, async () => {
        const { driver } = harness;
        isThere(tier);
        const stack = await harness.stack("photos", named(false));
        const first = await stack.up();
        assert.equal(first.stoppedAt === "bucket", stops, first.message);
        stack.edit(named(true));
        assertSucceeded(await stack.up());
        assert.equal(stack.outputs("bucket")["deletionPolicy"], "Retain");
        assertSucceeded(await stack.destroy());
        assert.ok(!driver.rpcs().includes("delete"), driver.rpcs().join());
        assert.ok(driver.buckets.has(theirs()));
      });
    }

    it("keeps its settings, even with resend [OBC-064]", async () => {
      const { driver } = harness;
      const options = (maxObjects: string): ClaimOptions =>
        named(true, { additionalConfig: { maxObjects }, configChange: "resend" });
      isThere("iron");
      const stack = await harness.stack("photos", options("10"));
      assertSucceeded(await stack.up());
      driver.forget();
      const { message } = await stack.edit(options("1")).up();
      assert.match(message, /\[ClaimImmutable\].*additionalConfig.*existing/);
      assert.deepEqual(driver.rpcs(), []);
      assert.deepEqual(driver.buckets.get(theirs())?.parameters, new Map([["tier", "iron"]]));
    });
  });

  it("is not taken from a claim that has no ObjectBucket yet, or deleted with the rejected claim [OBC-116]", async () => {
    const { driver } = harness;
    const bucketName = `shared-${harness.namespace}`;
    const explicit = { claim: { bucketName } };
    const first = await harness.stack("first", explicit);
    driver.reject("grant", { code: status.INVALID_ARGUMENT, message: "not so" });
    assert.equal((await first.up()).stoppedAt, "access");
    assert.equal(await harness.objectBucket("first"), undefined);
    driver.forget();
    const second = await harness.stack("second", explicit);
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
    const { driver } = harness;
    const maker = await harness.stack("maker");
    assertSucceeded(await maker.up());
    const { bucket } = readClaimId(maker.id("claim"));
    const parameters = { bucketName: bucket };
    const guest = await harness.stack("guest", {
      storageClass: { reclaimPolicy: "Retain", parameters },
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
      const { cluster, driver } = harness;
      const name = `elsewhere-${harness.namespace}`;
      const parameters = { bucketName: "archive" };
      await cluster.client.create(storageClassKind, {
        metadata: { name },
        provisioner: "cosi.objectbucket.io/fake.example.com",
        reclaimPolicy: "Delete",
        parameters,
      });
      const stack = await harness.stack("photos", {
        claim: { storageClassName: name, generateBucketName: undefined },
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
      const { driver } = harness;
      const options = (maxObjects: string): ClaimOptions => ({
        storageClass: { reclaimPolicy: "Retain", parameters: { bucketName: "archive" } },
        claim: { additionalConfig: { maxObjects }, configChange: "resend" },
      });
      const stack = await harness.stack("photos", options("10"));
      assertSucceeded(await stack.up());
      driver.forget();
      const { stoppedAt, message } = await stack.edit(options("20")).up();
      assert.equal(stoppedAt, "claim");
      assert.match(message, /\[ClaimImmutable\].*additionalConfig.*existing/);
      assert.deepEqual(driver.rpcs(), []);
      assert.deepEqual((await harness.claim("photos"))?.additionalConfig, { maxObjects: "10" });
    });
  });
});
