import assert from "node:assert/strict";
import { assertCode } from "../../support/errors";
import { Lifecycle } from "../../support/lifecycle";
import { bucketProvider, deploymentProvider } from "../../support/providers";
import { beginRun } from "../../support/run";

const [buckets, deployments] = [new Lifecycle(bucketProvider), new Lifecycle(deploymentProvider)];

/** Inputs of resources with the same logical name. */
function created(contract: string, parameters: Record<string, string>, protectData: boolean, seed = "00ff") {
  const driver = { contract, driverName: "cosi.example.com", seed, endpoint: "unix:///a.sock" };
  return { driver, logicalName: "one", name: "one", deletionPolicy: "Delete", protectData, parameters };
}

describe("a replacement that skips diff", () => {
  beforeEach(() => {
    beginRun();
  });

  it("is not allowed for a bucket by the diff of a same-named deployment", async () => {
    const bucket = created("cosi.v1alpha1", {}, true);
    const deployment = created("deployment.v1alpha1", {}, false);
    await buckets.check(bucket, bucket);
    const { inputs } = await deployments.check(
      deployment,
      created("deployment.v1alpha1", { tier: "2" }, false),
    );
    const state = { ...deployment, deploymentId: "one", adopted: false };
    assert.deepEqual((await deployments.diff(state, inputs)).replaces, ["parameters"]);
    const { failures } = await buckets.check({}, bucket);
    assertCode(failures.join(), "DataProtected", "bucket one ", "replaced");
  });

  it("keeps the owner of its name, which a new deployment of that name does not get", async () => {
    const bucket = created("cosi.v1alpha1", {}, false);
    const renamedDriver = created("cosi.v1alpha1", {}, false, "11ee");
    await buckets.check(bucket, renamedDriver);
    const deployment = created("deployment.v1alpha1", {}, false, "22dd");
    assert.deepEqual((await deployments.check({}, deployment)).inputs["driver"], deployment.driver);
    const { inputs } = await buckets.check({}, renamedDriver);
    assert.deepEqual(inputs["driver"], { ...renamedDriver.driver, ownerSeed: "00ff" });
  });
});
