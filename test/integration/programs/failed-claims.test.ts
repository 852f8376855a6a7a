import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import { bucketClaimKind } from "../../../provider/models/objectstorage-v1alpha1/kinds";
import { WatchedDriver } from "../../support/drivers/watched-driver";
import { Cluster } from "../../support/kubernetes/cluster";
import { leaveData } from "../../support/leave-data";
import { quickProgram } from "../../support/programs/program";
import { Stack } from "../../support/stack";

const namespace = "default";
const serviceAccountKind = { apiVersion: "v1", kind: "ServiceAccount", plural: "serviceaccounts" };

const source = `
import * as k8s from "@pulumi/kubernetes";
import * as cosi from "pulumi-cosi";

const namespace = "default";
const driver = new cosi.Driver("store");
const bucketClass = new cosi.objectstorage.BucketClass("gold", { driver });
for (const [name, args] of Object.entries(JSON.parse(process.env["CLAIMS"]))) {
  const claim = new cosi.objectstorage.BucketClaim(name, { namespace, bucketClass, protocols: ["S3"], ...args });
  const bucket = name === "added" ? claim.bucketName : claim.bucketId;
  new k8s.core.v1.ServiceAccount(name, { metadata: { namespace, name, annotations: { bucket, "pulumi.com/skipAwait": "true" } } });
  if (name === "added" && process.env["NAME_USER"])
    new k8s.core.v1.ServiceAccount("name-user", { metadata: { namespace, name: "name-user", annotations: { claim: claim.claimName, "pulumi.com/skipAwait": "true", "pulumi.com/deletionPropagationPolicy": "background" } } });
}
if (process.env["WRONG_NAME"]) {
  const args = { driver, driverName: process.env["WRONG_NAME"] };
  const wrong = new cosi.objectstorage.BucketClass("wrong", args);
  new cosi.objectstorage.BucketAccessClass("wrong", { ...args, authenticationType: "Key" });
  new cosi.objectstorage.BucketClaim("wrong", { namespace, bucketClass: wrong, protocols: ["S3"] });
  // The program must export nothing: Pulumi prints stack traces only once the exports are known.
  driver.driverName.apply(() => new cosi.Bucket("misspelt", { driver, deletionpolicy: "Delete" }));
}
`;

describe("claims whose outputs annotate ServiceAccounts", function () {
  this.timeout(600_000);
  let cluster: Cluster;
  let driver: WatchedDriver;
  let stack: Stack;
  let deployed: Awaited<ReturnType<typeof accounts>>;

  const accounts = () =>
    Promise.all(
      ["guard", "bucket"].map(async (name) => {
        const { metadata } = await cluster.get(serviceAccountKind, name, namespace);
        return { uid: metadata.uid, bucket: metadata.annotations?.["bucket"] };
      }),
    );
  const claims = (all: object) => ({ CLAIMS: JSON.stringify(all) });
  const replaced = claims({ guard: { name: "free", bucketName: "third" }, bucket: { bucketName: "second" } });

  before(async () => {
    [cluster, driver] = await Promise.all([
      Cluster.start({ controllerManager: false }),
      new WatchedDriver().start(),
    ]);
    stack = await Stack.create(
      { source },
      { ...quickProgram, ...cluster.variables, COSI_ENDPOINT: driver.fake.endpoint },
    );
    await stack.up(claims({ guard: {}, bucket: {} }));
    deployed = await accounts();
    const [guard, bucket] = deployed;
    await leaveData(stack, guard?.bucket ?? "", "guard");
    await leaveData(stack, bucket?.bucket ?? "", "bucket");
  });
  after(async () => {
    await stack.remove();
    driver.fake.stop();
    await cluster.stop();
  });

  it("hold them back under --continue-on-error, if a guard or a bucket fails", async () => {
    const spec = { bucketClassName: "gold", protocols: ["S3"] };
    await cluster.client.create(bucketClaimKind, { metadata: { namespace, name: "foreign" }, spec });
    driver.duringCall = () => Promise.resolve({ code: status.INVALID_ARGUMENT, message: "no more buckets" });
    const text = await stack.fail(
      ["up", "--yes", "--skip-preview", "--continue-on-error"],
      claims({ guard: { name: "foreign" }, bucket: { bucketName: "second" }, added: {} }),
    );
    driver.duringCall = () => Promise.resolve(undefined);
    for (const failed of ["NameGuard guard", "Bucket bucket", "Bucket added"])
      assert.match(text, new RegExp(`:${failed} .*failed`));
    assert.ok(deployed.every(({ bucket }) => bucket?.startsWith("bucket-")));
    assert.deepEqual(await accounts(), deployed);
    assert.equal(await cluster.client.get(serviceAccountKind, { namespace, name: "added" }), undefined);
  });

  it("let --target create one that uses only the name of a claim whose bucket has failed", async () => {
    await stack.succeed(["up", "--yes", "--skip-preview", "--target", "**ServiceAccount::name-user"], {
      ...claims({ guard: {}, bucket: {}, added: {} }),
      NAME_USER: "yes",
    });
    const { metadata } = await cluster.get(serviceAccountKind, "name-user", namespace);
    assert.equal(metadata.annotations?.["claim"], "added");
  });

  it("delete none of them in a replacement, even after that failure", async () => {
    await stack.up(replaced);
    assert.deepEqual(await accounts(), [
      { uid: deployed[0]?.uid, bucket: "third" },
      { uid: deployed[1]?.uid, bucket: "second" },
    ]);
  });

  it("print only the advice if a class has a wrong driverName", async () => {
    const text = await stack.fail(["up", "--yes", "--skip-preview"], {
      ...replaced,
      WRONG_NAME: "vendor.example.com",
    });
    for (const kind of ["BucketClass", "BucketAccessClass"])
      assert.match(text, new RegExp(`\\[InvalidArgument] ${kind} wrong: driverName is "vendor.example.com"`));
    assert.match(text, /\[InvalidArgument] Bucket misspelt: deletionpolicy/);
    assert.doesNotMatch(text, /^\s+at |unhandled|error serializing/im);
  });
});
