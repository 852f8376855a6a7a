import assert from "node:assert/strict";
import fc from "fast-check";
import { assertCode } from "../../../support/errors";
import { useMemoryStack } from "../../../support/memory-stack";
import type { Declaration } from "../../../support/sequences/executors/executor";

const bucketLifecycle = JSON.stringify({
  Rules: [{ ID: "old", Status: "Enabled", Filter: { Prefix: "tmp/" }, Expiration: { Days: 7 } }],
});
const bucketPolicy = JSON.stringify({
  Version: "2012-10-17",
  Statement: [{ Effect: "Allow", Principal: "*", Action: "s3:GetObject", Resource: "arn:aws:s3:::photos/*" }],
});
const expiring = { bucketLifecycle };

describe("a change of additionalConfig, on fake servers [OBC-076]", () => {
  const { driver, store, run, up, failingUp } = useMemoryStack();
  const allowedAdditionalConfig = ["bucketLifecycle", "bucketPolicy", "accessMode"];
  const program = (additionalConfig: object, args: object = {}, ofClass: object = {}): Declaration[] => [
    {
      type: "objectbucket.StorageClass",
      name: "gold",
      args: { driver, allowedAdditionalConfig, ...ofClass },
    },
    {
      type: "objectbucket.ObjectBucketClaim",
      name: "photos",
      args: {
        namespace: "staging",
        storageClass: { $resource: "gold" },
        bucketName: "photos",
        additionalConfig,
        ...args,
      },
    },
  ];
  const days = async () => /<Days>(\d+)</.exec((await store().view("photos")).documents.lifecycle ?? "")?.[1];
  const settings = { lifecycleRules: [{ id: "old", prefix: "tmp/", expirationDays: 30 }] };

  it("turns off an expiry in the retry of a failed removal", async () => {
    await up(program(expiring));
    await failingUp(program({}), { outage: { at: 1, losesReply: false } });
    assert.equal(await days(), "7");
    await up(program({}));
    assert.equal(await days(), undefined);
  });

  it("turns off an expiry in the revert of a failed update that has added it", async () => {
    await up(program({}));
    await failingUp(program(expiring), { outage: { at: 1, losesReply: true } });
    assert.equal(await days(), "7");
    await up(program({}), { refresh: true });
    assert.equal(await days(), undefined);
  });

  it("leaves exactly the declared settings after each successful update of a generated sequence", async () => {
    const outage = fc.record({ at: fc.constant(1), losesReply: fc.boolean() });
    const config = fc.record(
      { bucketLifecycle: fc.constantFrom(bucketLifecycle, ""), bucketPolicy: fc.constant(bucketPolicy) },
      { requiredKeys: [] },
    );
    const steps = await fc.sample(fc.record({ config, outage }, { requiredKeys: ["config"] }), {
      seed: 134,
      numRuns: 24,
    });
    await up(program({}));
    for (const [index, { config: given, ...fault }] of steps.entries()) {
      if ((await run(program({ ...given }), fault)).status !== "succeeded" && "outage" in fault) continue;
      const { lifecycle, policy } = (await store().view("photos")).documents;
      const declared = [Boolean(given.bucketLifecycle), Boolean(given.bucketPolicy)];
      assert.deepEqual(
        [Boolean(lifecycle), Boolean(policy)],
        declared,
        JSON.stringify(steps.slice(0, index + 1)),
      );
    }
  });

  it("keeps an expiry that moves to the claim's settings", async () => {
    await up(program(expiring));
    await up(program({}, { settings }));
    assert.equal(await days(), "30");
  });

  it("keeps an expiry that moves to another resource", async () => {
    await up(program(expiring));
    const args = { driver, existingBucketId: "photos", settings, protectData: false };
    await up([{ type: "Bucket", name: "rules", args }, ...program({})]);
    assert.equal(await days(), "30");
  });

  it("never changes an adopted bucket", async () => {
    const adopting = { onExistingBucket: "adopt" };
    await up(program(expiring, adopting));
    assertCode(await failingUp(program({}, adopting)), "ClaimImmutable", "never modified");
    assert.equal(await days(), "7");
  });

  it("is rejected for a key that is no setting of the bucket", async () => {
    await up(program({}));
    assertCode(await failingUp(program({ accessMode: "ro" })), "ClaimImmutable", "configChange");
    assertCode(await failingUp(program({}, { emptyOnDelete: true })), "ImmutableParameters", "use settings");
    await up(program({}));
  });

  it("does not recreate a bucket that is gone", async () => {
    await up(program(expiring));
    await store().deleteBucket("photos");
    assertCode(await failingUp(program({})), "BucketMissing", "photos");
    assert.deepEqual(await store().buckets(), []);
  });

  it("can be reverted if the driver rejects it, because the bucket has lost its record", async () => {
    await up(program(expiring));
    await store().configure("photos", { tagging: "<Tagging><TagSet></TagSet></Tagging>" });
    await failingUp(program({}));
    await up(program(expiring));
    assert.equal(await days(), "7");
  });

  describe("with another driver", () => {
    const vendor = () => ({
      type: "Driver",
      name: "vendor",
      args: { command: ["cosi-driver-s3"], environment: { S3_DRIVER_NAME: "s3.vendor.example" } },
    });
    const [ofVendor, resend] = [{ driver: { $resource: "vendor" } }, { configChange: "resend" }];
    const byName = {
      ...ofVendor,
      storageClass: undefined,
      storageClassName: "gold",
      allowedAdditionalConfig,
    };

    for (const [title, args] of Object.entries({
      "is passed": resend,
      "is only named": { ...resend, ...byName },
    })) {
      it(`stops the preview of a removal if the class ${title}, and passes the steps that it advises`, async () => {
        const claim = (config: object) => [vendor(), ...program(config, args, ofVendor)];
        await up(claim(expiring).slice(0, 2));
        await up(claim(expiring));
        const output = await failingUp(claim({}), { previewOnly: true });
        assertCode(output, "ImmutableParameters", '"bucketLifecycle"', "Keep the key");
        await up(claim({ bucketLifecycle: "" }));
        await up(claim({}));
        assert.equal(await days(), undefined);
      });
    }

    it("passes the revert of a failed update that has added a key", async () => {
      const claim = (config: object) => [vendor(), ...program(config, resend, ofVendor)];
      await up(claim({}));
      await failingUp(claim(expiring), { outage: { at: 1, losesReply: false } });
      await up(claim({}));
      assert.equal(await days(), undefined);
    });
  });
});
