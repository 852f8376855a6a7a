import assert from "node:assert/strict";
import { check as checkBucket, diff as diffBucket } from "../../../provider/resources/bucket/plan";
import type { BucketInputs, BucketOutputs } from "../../../provider/resources/bucket/state";
import { assertCode } from "../../support/errors";
import { beginRun, ctx } from "../../support/run";

/** Inputs of resources with the same Driver and logical name. */
function created(contract: string, parameters: Record<string, string>, protectData: boolean): BucketInputs {
  const driver = { contract, driverName: "cosi.example.com", seed: "00ff", endpoint: "unix:///a.sock" };
  const inputs: unknown = { driver, logicalName: "one", name: "one", deletionPolicy: "Delete", protectData };
  return { ...(inputs as BucketInputs), parameters };
}

describe("a replacement that skips diff", () => {
  beforeEach(() => {
    beginRun();
  });

  it("is not allowed for a bucket by the diff of a same-named deployment", () => {
    const [bucket, deployment] = ["cosi.v1alpha1", "deployment.v1alpha1"].map((contract) =>
      created(contract, {}, contract === "cosi.v1alpha1"),
    );
    assert.ok(bucket !== undefined && deployment !== undefined);
    checkBucket(ctx, bucket, bucket);
    const other = created("deployment.v1alpha1", { tier: "2" }, false);
    const { inputs } = checkBucket(ctx, deployment, other, "cosi.Deployment");
    assert.ok(inputs !== undefined);
    const state: unknown = { ...deployment, bucketId: "one", adopted: false };
    assert.deepEqual(diffBucket(ctx, state as BucketOutputs, inputs).replaces, ["parameters"]);
    const { failures = [] } = checkBucket(ctx, {}, bucket);
    assertCode(failures.map(({ reason }) => reason).join(), "DataProtected", "bucket one ", "replaced");
  });
});
