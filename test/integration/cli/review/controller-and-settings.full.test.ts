import assert from "node:assert/strict";
import * as path from "node:path";
import type { Review } from "../../../../cli/review/review";
import { driverEnvironment } from "../../../../tools/local/store-access";
import { reviewOf } from "../../../support/cli/review";
import {
  startControllerEnvironment,
  type ControllerEnvironment,
} from "../../../support/models/controller-mode/environment";
import { quickProgram } from "../../../support/programs/program";
import { Stack } from "../../../support/stack";
import { violationsIn, writePolicyPack } from "../../programs/policy-pack/policy-pack";

const program = (changed: boolean) => `
import * as cosi from "pulumi-cosi";
const { BucketAccess, BucketClaim, BucketClass } = cosi.objectstorage;
const [changed, namespace, mode, protocols] = [${String(changed)}, "shop", "controller", ["S3"]];

const photos = new BucketClaim("photos", { mode, namespace, bucketClassName: "gold", protocols });
new BucketAccess("rw", {
  namespace, bucketClaim: photos, bucketAccessClassName: "keys", credentialsSecretName: "creds",
  rotation: { trigger: String(changed) },
});
new BucketClaim(changed ? "renamed" : "original", { mode, namespace, name: "kept", bucketClassName: "gold", protocols }, {
  aliases: changed ? [{ name: "original" }] : [],
});
if (!changed) {
  new cosi.objectbucket.ObjectBucketClaim("old", { mode, namespace, storageClassName: "gold", generateBucketName: "old" });
}

const driver = new cosi.Driver("store", { command: ["cosi-driver-s3"] });
const logs = new cosi.Bucket("logs", { driver, settings: { lifecycleRules: [{ id: "old", expirationDays: changed ? 7 : 30 }] } });
const rules = new cosi.Bucket("rules", { driver });
new cosi.BucketAccess("loki", { bucket: logs, additionalBuckets: changed ? [{ bucket: rules }] : [] });
if (changed) {
  const bucketClass = new BucketClass("direct", { driver });
  new BucketClaim("versioned", { namespace, bucketClass, protocols, settings: { versioning: true } });
  new BucketClaim("by-name", { namespace, driver, bucketClassName: "gold", protocols });
}
`;

const pack = `import { cosiPolicyPack } from "pulumi-cosi/policy";
cosiPolicyPack("storage", { config: { "cosi-no-delete-in-production": { productionStacks: ["*"] } } });
`;

describe("review and the policy pack on a real stack with controller mode and settings", function () {
  this.timeout(600_000);
  let env: ControllerEnvironment;
  let stack: Stack;

  before(async () => {
    env = await startControllerEnvironment();
    await env.cluster.createNamespace("shop");
    stack = await Stack.create(
      { source: program(false) },
      { ...env.cluster.variables, ...driverEnvironment(env.store), ...quickProgram },
    );
    await stack.up();
    stack.write(program(true));
  });
  after(async () => {
    await stack.remove();
    await env.stop();
  });

  it("reports the risky changes and nothing for renamed or new claims", async () => {
    const preview = await stack.succeed(["preview", "--json", "--show-replacement-steps", "--show-sames"]);
    const { findings } = JSON.parse((await reviewOf(["-", "--json"], preview)).out) as Review;
    assert.deepEqual(
      findings.map(({ category, resource }) => `${category} ${resource}`),
      [
        "data-loss ObjectBucketClaim old",
        "data-loss Bucket logs",
        "access-widening BucketAccess loki",
        "credential-revoked ObjectBucketClaim old",
        "credential-rotated BucketAccess rw",
      ],
    );
  });

  it("rejects the controller's Delete policy, the short expiry and the additional bucket", async () => {
    const file = writePolicyPack(path.join(stack.environment.folder, "pack"), pack);
    const result = await stack.run(["preview", "--policy-pack", file]);
    assert.deepEqual(
      violationsIn(result),
      [
        "mandatory cosi-max-buckets-per-access pulumi-nodejs:dynamic/cosi:BucketAccess: loki",
        "mandatory cosi-no-delete-in-production pulumi-nodejs:dynamic/cosi/controller:BucketClaim: photos",
        "mandatory cosi-no-delete-in-production pulumi-nodejs:dynamic/cosi/controller:BucketClaim: renamed",
        "mandatory cosi-no-delete-in-production pulumi-nodejs:dynamic/cosi:Bucket: logs",
      ],
      result.text,
    );
  });
});
