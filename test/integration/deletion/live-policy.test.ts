import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import { crdsOf } from "../../../provider/resources/model-registry";
import type { BucketObjects } from "../../../provider/lifecycle/model";
import { assertCode } from "../../support/errors";
import { modelWorlds, type World } from "../../support/models/model-worlds";
import { assertSucceeded, type SmallStack } from "../../support/faults/small-stack";
import type { Properties } from "../../support/lifecycle";
import { StoringFake } from "../../support/models/storing-fake";
import { cluster } from "../../support/kubernetes/shared-cluster";

/** By model: the kind that records the policy, its field, and the input that names an existing bucket. */
const expectations: Readonly<Record<string, readonly [string, string, RegExp]>> = {
  "objectstorage.k8s.io/v1alpha1": ["Bucket", "deletionPolicy", /static Bucket with existingBucketId/],
  "Deployment Interface": ["Deployment", "deletionPolicy", /static Deployment with existingDeploymentId/],
  "COSI proposal of 2020-07-08": ["Bucket", "releasePolicy", /in bucketInstanceName/],
  "COSI proposal of 2020-02-27": ["BucketContent", "releasePolicy", /in bucketIdentifier/],
  "objectbucket.io/v1alpha1": ["ObjectBucket", "reclaimPolicy", /set onExistingBucket to "adopt"/],
};

for (const { model, start } of modelWorlds) {
  describe(`data retention (${model})`, function () {
    this.timeout(120_000);
    const [kind, field, advice] = expectations[model] ?? assert.fail(model);
    const resource = kind === "Deployment" ? "deployment" : "bucket";
    let world: World;
    let stack: SmallStack;

    before(async () => {
      world = await start();
    });
    after(() => world.stop());
    beforeEach(async () => {
      world.reset();
      ({ stack } = await world.createStack());
    });

    async function setLivePolicy(policy: string): Promise<void> {
      const objects = stack.outputs(resource)["objects"] as BucketObjects;
      const { spec } = crdsOf(objects.model).find((crd) => crd.spec.names.kind === kind) ?? assert.fail(kind);
      const target = { apiVersion: `${spec.group}/v1alpha1`, kind, plural: spec.names.plural };
      await (await cluster()).client.patch(target, objects.bucket, { spec: { [field]: policy } });
    }

    async function updateBucket(changes: Properties): Promise<void> {
      stack = stack.withProgram(
        stack
          .resources()
          .map((one) =>
            one.name === resource
              ? { ...one, inputs: (...args) => ({ ...one.inputs(...args), ...changes }) }
              : one,
          ),
      );
      assertSucceeded(await stack.up());
    }

    it("keeps the data if the live object says Retain, even after a refresh and an unrelated update [DATA-003]", async () => {
      assertSucceeded(await stack.up());
      await setLivePolicy("Retain");
      assert.match((await stack.refresh()).warnings.join(), /"Retain" wins/);
      await updateBucket({ protectData: false });
      const destroyed = await stack.destroy();
      assertSucceeded(destroyed);
      assert.match(destroyed.warnings.join(), /Retain/);
      assert.deepEqual([world.driver.buckets.size, world.driver.accounts.size], [1, 0]);
    });

    it("keeps the data if the live object says Delete and the state says Retain", async () => {
      assertSucceeded(await stack.up());
      await updateBucket({ deletionPolicy: "Retain", ownDeletionPolicy: true });
      await setLivePolicy("Delete");
      assertSucceeded(await stack.destroy());
      assert.deepEqual([world.driver.buckets.size, world.driver.accounts.size], [1, 0]);
    });

    it("recommends this model's inputs if the bucket's name is taken", async () => {
      assert.ok(world.driver instanceof StoringFake);
      world.driver.reject("create", { code: status.ALREADY_EXISTS, message: "taken" });
      assertCode((await stack.up()).message, "BucketAlreadyExists", advice);
      assertSucceeded(await stack.destroy());
    });
  });
}
