import assert from "node:assert/strict";
import { removeFinalizers } from "../../../../provider/kubernetes/finalizers";
import { readClaimId } from "../../../../provider/models/objectbucket/claim-state";
import { finalizer, objectBucketKind } from "../../../../provider/models/objectbucket/kinds";
import { assertSucceeded } from "../../../support/program-stack";
import { ClaimHarness } from "../../../support/models/objectbucket/claim-harness";

/** The state supplies the data that the ObjectBucket lost. */
describe("a bucket that another claim is bound to, and whose own ObjectBucket is lost (object bucket claims)", function () {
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

  const losses: Readonly<Record<string, (name: string) => Promise<unknown>>> = {
    "is gone, by hand": async (name) => {
      const { client } = harness.cluster;
      await removeFinalizers(client, objectBucketKind, { name }, undefined, [finalizer]);
      await client.delete(objectBucketKind, { name });
    },
    "has lost its additionalState": (name) =>
      harness.cluster.client.patch(objectBucketKind, { name }, { spec: { additionalState: null } }),
  };

  for (const [what, lose] of Object.entries(losses)) {
    it(`is not deleted with its claim if the ObjectBucket ${what}`, async () => {
      const { driver } = harness;
      const maker = await harness.stack("maker");
      assertSucceeded(await maker.up());
      const { bucket } = readClaimId(maker.id("claim"));
      const parameters = { bucketName: bucket };
      const guest = await harness.stack("guest", {
        storageClass: { reclaimPolicy: "Retain", parameters },
      });
      assertSucceeded(await guest.up());
      await lose(String(maker.outputs("binding")["name"]));
      driver.forget();
      const { stoppedAt, message } = await maker.destroy();
      assert.equal(stoppedAt, "bucket");
      assert.match(message, new RegExp(`\\[BucketInUse\\].*${bucket} .*ObjectBucketClaim .*/guest`));
      assert.deepEqual(driver.rpcs(), ["revoke"]);
      assert.ok(driver.buckets.has(bucket));
      assertSucceeded(await guest.destroy());
      assertSucceeded(await maker.destroy());
      assert.deepEqual(driver.rpcs(), ["revoke", "revoke", "delete"]);
      assert.deepEqual(
        [await harness.remainingObjects("maker"), await harness.remainingObjects("guest")],
        [[], []],
      );
    });
  }
});
