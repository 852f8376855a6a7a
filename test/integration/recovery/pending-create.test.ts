import assert from "node:assert/strict";
import type { BucketObjects } from "../../../provider/lifecycle/model";
import { bucketLifecycle, modelNamed } from "../../../provider/resources/model-registry";
import { modelWorlds, type World } from "../../support/models/model-worlds";
import { assertSucceeded } from "../../support/faults/small-stack";
import { ctx } from "../../support/run";

for (const { model, start } of modelWorlds) {
  describe(`a create after a different request for the same bucket (${model})`, function () {
    this.timeout(120_000);
    let world: World;

    before(async () => {
      world = await start();
    });

    after(() => world.stop());

    it("counts as a retry only if the create issues credentials, however often it is interrupted", async () => {
      const { stack } = await world.createStack();
      assertSucceeded(await stack.up());
      const outputs = stack.outputs(stack.state().has("bucket") ? "bucket" : "deployment");
      const objects = outputs["objects"] as BucketObjects;
      const grantsAtCreate = modelNamed(objects.model).grantsAtCreate === true;
      const request = { driverName: "other.example.com", grantsAtCreate };
      for (const run of [1, 2]) {
        const { earlierAttempt } = await bucketLifecycle(ctx, objects, request).beforeCreate();
        assert.equal(earlierAttempt, grantsAtCreate, `run ${run}`);
      }
      assertSucceeded(await stack.destroy());
    });
  });
}
