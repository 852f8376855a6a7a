import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import { readClaimId } from "../../../../provider/models/objectbucket/claim-state";
import { objectBucketKind } from "../../../../provider/models/objectbucket/kinds";
import { objectBucketNameOf } from "../../../../provider/models/objectbucket/names";
import { assertCode } from "../../../support/errors";
import { assertSucceeded } from "../../../support/program-stack";
import { ClaimHarness, type ClaimOptions } from "../../../support/models/objectbucket/claim-harness";

const name = "photos";

describe("changing the inputs of an existing claim (object bucket claims)", function () {
  this.timeout(300_000);
  let harness: ClaimHarness;

  before(async () => {
    harness = await ClaimHarness.start();
  });

  beforeEach(async () => {
    harness = await harness.inNewNamespace();
    harness.driver.forget();
  });

  after(() => harness.stop());

  const lastError = async (): Promise<string> =>
    (await harness.claimObject(name))?.metadata.annotations?.["pulumi-cosi/last-error"] ?? "";

  describe("bucket settings", () => {
    const resent = (maxObjects: string): ClaimOptions => ({
      claim: { additionalConfig: { maxObjects }, configChange: "resend" },
    });

    it("are rejected if they change while the claim does not, and nothing is revoked [OBC-076]", async () => {
      const retained = { storageClass: { reclaimPolicy: "Retain" as const } };
      const stack = await harness.stack(name, retained);
      assertSucceeded(await stack.up());
      const before = await harness.objects(name);
      const keys = harness.driver.liveKeys();
      harness.driver.forget();
      const emptied = { ...retained, claim: { emptyOnDelete: true } };
      const { stoppedAt, message } = await stack.edit(emptied).up();
      assert.equal(stoppedAt, "bucket");
      assert.match(message, /\[ImmutableParameters\].*Revert/);
      assertSucceeded(await stack.edit(retained).up());
      assert.deepEqual(harness.driver.rpcs(), []);
      assert.deepEqual(harness.driver.liveKeys(), keys);
      assert.deepEqual(await harness.objects(name), before);
    });

    it("are rejected before the claim is written if an expiry loses its filter", async () => {
      const expiring = (Filter: object): ClaimOptions => {
        const Rules = [{ ID: "tmp", Status: "Enabled", Filter, Expiration: { Days: 1 } }];
        const additionalConfig = { bucketLifecycle: JSON.stringify({ Rules }) };
        return {
          storageClass: { allowedAdditionalConfig: ["bucketLifecycle"] },
          claim: { additionalConfig, configChange: "resend" },
        };
      };
      const stack = await harness.stack(name, expiring({ Prefix: "tmp/" }));
      assertSucceeded(await stack.up());
      const before = await harness.objects(name);
      harness.driver.forget();
      assertCode((await stack.edit(expiring({})).up()).message, "DataProtected", "Rules[0]");
      assert.deepEqual(harness.driver.rpcs(), []);
      assert.deepEqual(await harness.objects(name), before);
    });

    it("are rejected without configChange, even after the driver rejected a resend [OBC-076]", async () => {
      const stack = await harness.stack(name, resent("10"));
      assertSucceeded(await stack.up());
      stack.edit(resent("20"));
      assertCode((await stack.up()).message, "BucketAlreadyExists", "ALREADY_EXISTS");
      harness.driver.forget();
      const silent = { claim: { additionalConfig: { maxObjects: "20" } } };
      const { stoppedAt, message } = await stack.edit(silent).up();
      assert.equal(stoppedAt, "bucket");
      assert.match(message, /\[ImmutableParameters\].*configChange "resend"/);
      assert.deepEqual(harness.driver.rpcs(), []);
    });

    it("are resent with their old values if it is unknown whether the driver applied the new ones [OBC-076]", async () => {
      const { driver } = harness;
      const stack = await harness.stack(name, resent("10"));
      assertSucceeded(await stack.up());
      const { bucket } = readClaimId(stack.id("claim"));
      // A driver that accepts changed settings, but whose first response is lost.
      let isLost = true;
      const off = driver.on("received", (call) => {
        if (call.rpc !== "create") return Promise.resolve(undefined);
        driver.buckets.set(bucket, { name: bucket, parameters: call.request.parameters });
        return Promise.resolve(isLost ? { code: status.INTERNAL, message: "lost" } : undefined);
      });
      stack.edit(resent("20"));
      const { stoppedAt, message } = await stack.up();
      assert.equal(stoppedAt, "bucket");
      assertCode(message, "DriverCallFailed", "lost", "send them again");
      assert.equal(driver.buckets.get(bucket)?.parameters.get("maxObjects"), "20");
      isLost = false;
      driver.forget();
      stack.edit(resent("10"));
      assertSucceeded(await stack.up());
      assertSucceeded(await stack.up());
      off();
      assert.deepEqual(driver.rpcs(), ["create"]);
      assert.equal(driver.buckets.get(bucket)?.parameters.get("maxObjects"), "10");
    });

    it("cannot change while the bucket's create is unconfirmed", async () => {
      const { driver } = harness;
      const stack = await harness.stack(name, resent("10"));
      const off = driver.on("done", ({ rpc }) =>
        Promise.resolve(rpc === "create" ? { code: status.INTERNAL, message: "lost" } : undefined),
      );
      assert.equal((await stack.up()).stoppedAt, "bucket");
      off();
      driver.forget();
      stack.edit(resent("20"));
      const { stoppedAt, message } = await stack.up();
      assert.equal(stoppedAt, "bucket");
      assert.match(message, /unconfirmed create/);
      assert.notEqual((await harness.claim(name))?.phase, "Bound");
      assertSucceeded(await stack.edit(resent("10")).up());
      const { bucket } = readClaimId(stack.id("claim"));
      assert.equal(driver.buckets.get(bucket)?.parameters.get("maxObjects"), "10");
    });

    it("and revokes that the driver rejects are recorded on the claim, each with its reason [OBC-099]", async () => {
      const { driver } = harness;
      const stack = await harness.stack(name, resent("10"));
      assertSucceeded(await stack.up());
      stack.edit(resent("20"));
      assert.equal((await stack.up()).stoppedAt, "bucket");
      assert.match(await lastError(), /has other parameters.*\nDriverCreateBucket: ALREADY_EXISTS/);
      driver.reject("revoke", { code: status.INVALID_ARGUMENT, message: "no revoke" });
      assert.equal((await stack.destroy()).stoppedAt, "access");
      assert.match(await lastError(), /no revoke.*\nDriverRevokeBucketAccess: INVALID_ARGUMENT/);
      assertSucceeded(await stack.destroy());
    });
  });

  it("keeps the bucket if the program sets its current name, or unsets it again [OBC-077]", async () => {
    const stack = await harness.stack(name);
    assertSucceeded(await stack.up());
    const { bucket } = readClaimId(stack.id("claim"));
    harness.driver.forget();
    const given = { bucketName: bucket };
    stack.edit({ claim: given });
    assertSucceeded(await stack.up());
    assertSucceeded(await stack.edit({}).up());
    stack.edit({ claim: { ...given, labels: { team: "other" } } });
    assertSucceeded(await stack.up());
    assert.deepEqual(harness.driver.rpcs(), []);
    assert.equal((await harness.claim(name))?.bucketName, bucket);
  });

  it("shows no diff for another spelling of the same settings [OBC-080]", async () => {
    const storageClass = { allowedAdditionalConfig: ["bucketPolicy", "maxSize"] };
    const policy = {
      Version: "2012-10-17",
      Statement: [{ Effect: "Allow", Principal: "*", Action: ["s3:GetObject"], Resource: "*" }],
    };
    const reordered = `{ "Statement": [ {"Resource": "*", "Action": "s3:GetObject", "Principal": "*", "Effect": "Allow"} ],\n "Version": "2012-10-17" }`;
    const stack = await harness.stack(name, {
      storageClass,
      claim: {
        additionalConfig: { bucketPolicy: JSON.stringify(policy), maxSize: "2000000000" },
      },
    });
    assertSucceeded(await stack.up());
    harness.driver.forget();
    stack.edit({
      storageClass,
      claim: { additionalConfig: { maxSize: "2G", bucketPolicy: reordered } },
    });
    // The fault would fail the first create, update or delete.
    assertSucceeded(await stack.up({ stepFault: { at: 1 } }));
    assert.deepEqual(harness.driver.rpcs(), []);
  });

  it("changes nothing if the class allows less than the claim already has", async () => {
    const policy = { additionalConfig: { bucketPolicy: '{"Version":"2012-10-17"}' } };
    const stack = await harness.stack(name, {
      claim: policy,
      storageClass: { allowedAdditionalConfig: ["bucketPolicy"] },
    });
    assertSucceeded(await stack.up());
    harness.driver.forget();
    const less = {
      claim: { ...policy, labels: { team: "other" } },
      storageClass: { allowedAdditionalConfig: ["maxSize"] },
    };
    assertSucceeded(await stack.edit(less).up());
    assert.deepEqual(harness.driver.rpcs(), []);
    assert.equal((await harness.claimObject(name))?.metadata.labels?.["team"], "other");
  });

  it("removes an annotation from all four objects when the program omits it [OBC-058]", async () => {
    const stack = await harness.stack(name, {
      claim: { annotations: { note: "of the user", cost: "4711" } },
    });
    assertSucceeded(await stack.up());
    const noted = async (): Promise<unknown[]> =>
      Object.values(await harness.objects(name)).map((object) => [
        object?.metadata.annotations?.["note"],
        object?.metadata.annotations?.["cost"],
      ]);
    assert.deepEqual(await noted(), Array(4).fill(["of the user", "4711"]));
    assertSucceeded(await stack.edit({}).up());
    assert.deepEqual(await noted(), Array(4).fill(["of the user", undefined]));
  });

  describe("an ObjectBucket without its claimRef", () => {
    const strip = () =>
      harness.cluster.client.patch(
        objectBucketKind,
        { name: objectBucketNameOf({ namespace: harness.namespace, name }) },
        { spec: { claimRef: null } },
      );

    it("is reported on refresh and repaired by the next up [OBC-081]", async () => {
      const stack = await harness.stack(name);
      assertSucceeded(await stack.up());
      const before = (await harness.objectBucketObject(name))?.["spec"];
      harness.driver.forget();
      await strip();
      const refreshed = await stack.refresh();
      assertSucceeded(refreshed);
      assert.match(refreshed.warnings.join("\n"), /spec\.claimRef was changed/);
      assertSucceeded(await stack.up());
      assert.deepEqual((await harness.objectBucketObject(name))?.["spec"], before);
      assert.deepEqual(harness.driver.rpcs(), []);
    });

    it("is still deleted with its claim", async () => {
      const stack = await harness.stack(name);
      assertSucceeded(await stack.up());
      await strip();
      assertSucceeded(await stack.destroy());
      assert.deepEqual(await harness.remainingObjects(name), []);
    });
  });
});
