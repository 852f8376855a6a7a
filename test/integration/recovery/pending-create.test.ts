import assert from "node:assert/strict";
import type { BucketObjects } from "../../../provider/lifecycle/model";
import { decodeState } from "../../../provider/pulumi/state-properties";
import { bucketLifecycle, modelNamed } from "../../../provider/resources/model-registry";
import { withEnvironment } from "../../support/environment";
import { annotatedModels, type AnyFixture } from "../../support/models/annotated-models";
import { assertSucceeded } from "../../support/program-stack";
import { ctx } from "../../support/run";

for (const { model, start } of annotatedModels) {
  describe(`a create after a different request for the same bucket (${model})`, function () {
    this.timeout(120_000);
    let fixture: AnyFixture;

    before(async () => {
      fixture = await start();
    });

    after(() => fixture.stop());

    it("counts as a retry only if the create issues credentials, however often it is interrupted", async () => {
      const { stack } = await fixture.stack();
      assertSucceeded(await stack.up());
      const outputs = stack.outputs(stack.state().has("bucket") ? "bucket" : "deployment");
      const objects = decodeState(outputs)["objects"] as BucketObjects;
      const grantsAtCreate = modelNamed(objects.model).grantsAtCreate === true;
      const request = { driverName: "other.example.com", grantsAtCreate };
      for (const run of [1, 2]) {
        const { earlierAttempt } = await withEnvironment(stack.defaults.variables ?? {}, () =>
          bucketLifecycle(ctx, objects, request).beforeCreate(),
        );
        assert.equal(earlierAttempt, grantsAtCreate, `run ${run}`);
      }
      assertSucceeded(await stack.destroy());
    });
  });
}
