import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import { decodeState } from "../../../provider/pulumi/state-properties";
import { crdsOf } from "../../../provider/resources/model-registry";
import type { BucketObjects } from "../../../provider/lifecycle/model";
import { assertCode } from "../../support/errors";
import { includesFrozenModels } from "../../support/faults/sample";
import { addClaimArgument, annotatedModels, type AnyFixture } from "../../support/models/annotated-models";
import { assertSucceeded, type ProgramStack } from "../../support/program-stack";

/** By model: the kind that records the policy, its field and argument, and the input that names an existing bucket. */
const expectations: Readonly<Record<string, readonly [string, string, RegExp]>> = {
  "objectstorage.k8s.io/v1alpha1": ["Bucket", "deletionPolicy", /static Bucket with existingBucketId/],
  "Deployment Interface": ["Deployment", "deletionPolicy", /static Deployment with existingDeploymentId/],
  "COSI proposal of 2020-07-08": ["Bucket", "releasePolicy", /in bucketInstanceName/],
  "COSI proposal of 2020-02-27": ["BucketContent", "releasePolicy", /in bucketIdentifier/],
  "objectbucket.io/v1alpha1": ["ObjectBucket", "reclaimPolicy", /set onExistingBucket to "adopt"/],
};

for (const { model, start, isFrozen } of annotatedModels) {
  describe(`data retention (${model})`, function () {
    this.timeout(120_000);
    const [kind, field, advice] = expectations[model] ?? assert.fail(model);
    const resource = kind === "Deployment" ? "deployment" : "bucket";
    let fixture: AnyFixture;
    let stack: ProgramStack;

    before(async () => {
      fixture = await start();
    });
    after(() => fixture.stop());
    beforeEach(async () => {
      fixture.reset();
      ({ stack } = await fixture.stack());
    });

    async function setLivePolicy(policy: string): Promise<void> {
      const objects = decodeState(stack.outputs(resource))["objects"] as BucketObjects;
      const { spec } = crdsOf(objects.model).find((crd) => crd.spec.names.kind === kind) ?? assert.fail(kind);
      const target = { apiVersion: `${spec.group}/v1alpha1`, kind, plural: spec.names.plural };
      await fixture.cluster.client.patch(target, objects.bucket, { spec: { [field]: policy } });
    }

    async function updateClaim(argument: string): Promise<void> {
      addClaimArgument(stack, argument);
      assertSucceeded(await stack.up());
    }

    it("keeps the data if the live object says Retain, even after a refresh and an unrelated update [DATA-003]", async () => {
      assertSucceeded(await stack.up());
      await setLivePolicy("Retain");
      assert.match((await stack.refresh()).warnings.join(), /"Retain" wins/);
      await updateClaim("protectData: false");
      const destroyed = await stack.destroy();
      assertSucceeded(destroyed);
      assert.match(destroyed.warnings.join(), /Retain/);
      assert.deepEqual([fixture.driver.buckets.size, fixture.driver.accounts.size], [1, 0]);
    });

    if (isFrozen && !includesFrozenModels) return;

    it("keeps the data if the live object says Delete and the state says Retain", async () => {
      assertSucceeded(await stack.up());
      await updateClaim(`${field}: "Retain"`);
      await setLivePolicy("Delete");
      assertSucceeded(await stack.destroy());
      assert.deepEqual([fixture.driver.buckets.size, fixture.driver.accounts.size], [1, 0]);
    });

    it("recommends this model's inputs if the bucket's name is taken", async () => {
      fixture.driver.reject("create", { code: status.ALREADY_EXISTS, message: "taken" });
      assertCode((await stack.up()).message, "BucketAlreadyExists", advice);
      assertSucceeded(await stack.destroy());
    });
  });
}
