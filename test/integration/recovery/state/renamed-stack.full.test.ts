import assert from "node:assert/strict";
import { includesFrozenModels } from "../../../support/faults/sample";
import { customResourceDefinitionKind, secretKind } from "../../../../provider/kubernetes/object";
import { ownerAnnotation } from "../../../../provider/kubernetes/ownership";
import { crds } from "../../../../provider/models/objectstorage-v1alpha1/crds";
import { bucketClaimKind } from "../../../../provider/models/objectstorage-v1alpha1/kinds";
import { alwaysOkDriver } from "../../../support/cosi-v1alpha1";
import { Workflow202002 } from "../../../support/models/cosi-2020-02/workflow";
import { Workflow202007 } from "../../../support/models/cosi-2020-07/workflow";
import { Cluster } from "../../../support/kubernetes/cluster";
import { quickProgram } from "../../../support/programs/program";
import type { FakeDriver } from "../../../support/fake-driver";
import { Stack } from "../../../support/stack";

const photos = { namespace: "shop", name: "photos" };

/** @param name The name of the claim's component. */
const program = (name: string, opts = "{}"): string => `
import * as pulumi from "@pulumi/pulumi";
import * as cosi from "pulumi-cosi";
const driver = new cosi.Driver("store");
const { objectstorage } = cosi;
objectstorage.install({ removeCrds: process.env.REMOVE_CRDS === "yes" });
const bucketClass = new objectstorage.BucketClass("gold", { driver, deletionPolicy: "Delete" });
const bucketAccessClass = new objectstorage.BucketAccessClass("keys", { driver, authenticationType: "Key" });
const bucketClaim = new objectstorage.BucketClaim(
  ${JSON.stringify(name)},
  { namespace: "shop", name: "photos", bucketClass, protocols: ["S3"] },
  ${opts},
);
new objectstorage.BucketAccess("photos-rw", {
  namespace: "shop", bucketClaim, bucketAccessClass, credentialsSecretName: "photos-creds",
});
`;

describe("a renamed stack, on a real API server", function () {
  this.timeout(300_000);
  let cluster: Cluster;
  let driver: FakeDriver;
  let stack: Stack;

  before(async () => {
    cluster = await Cluster.start({ controllerManager: false });
    await cluster.createNamespace(photos.namespace);
    driver = await alwaysOkDriver().start();
    stack = await Stack.create(
      { source: program("photos") },
      { ...cluster.variables, ...quickProgram, COSI_ENDPOINT: driver.endpoint },
    );
    await stack.up();
    await stack.succeed(["stack", "rename", "renamed"]);
  });
  after(async () => {
    await stack.remove();
    driver.stop();
    await cluster.stop();
  });
  beforeEach(() => {
    driver.calls.length = 0;
  });

  const rpcs = (): string[] => driver.paths().filter((rpc) => rpc !== "DriverGetInfo");

  /** Deletes the claim manually, including its finalizer. */
  async function loseClaim(): Promise<void> {
    await cluster.client.patch(bucketClaimKind, photos, { metadata: { finalizers: null } });
    await cluster.client.delete(bucketClaimKind, photos);
    await stack.succeed(["refresh", "--yes", "--skip-preview"]);
  }

  it("updates the ownership annotations without an RPC, then shows no changes", async () => {
    const secretUid = async () =>
      (await cluster.get(secretKind, "photos-creds", photos.namespace)).metadata.uid;
    const uid = await secretUid();
    await stack.up();
    assert.deepEqual(rpcs(), []);
    const { metadata } = await cluster.get(bucketClaimKind, photos.name, photos.namespace);
    assert.equal(metadata.annotations?.[ownerAnnotation], "organization/program/renamed");
    assert.equal(await secretUid(), uid);
    assert.deepEqual(await stack.plannedSteps(), []);
  });

  it("binds a recreated claim to the same bucket, although the claim was renamed with an alias too", async () => {
    stack.write(program("images", `{ aliases: [{ name: "photos" }] }`));
    await stack.up();
    const { status } = await cluster.get(bucketClaimKind, photos.name, photos.namespace);
    await loseClaim();
    await stack.up();
    assert.deepEqual(rpcs(), []);
    assert.deepEqual((await cluster.get(bucketClaimKind, photos.name, photos.namespace))["status"], status);
    assert.deepEqual(await stack.plannedSteps(), []);
  });

  it("deletes the CRDs created under its previous name with removeCrds", async () => {
    await stack.up({ REMOVE_CRDS: "yes" });
    await stack.destroy();
    for (const { metadata } of crds)
      assert.equal(
        await cluster.client.get(customResourceDefinitionKind, metadata),
        undefined,
        metadata.name,
      );
  });
});

const start202007 = async () => {
  const workflow = await Workflow202007.start();
  const source = `${workflow.programHead()}
const photos = new july.BucketRequest("photos", { namespace, protocol: "s3", bucketClass: gold });
new july.BucketAccessRequest("web", {
  namespace, bucketRequest: photos, bucketAccessClass: keys, accessSecretName: "photos-creds", connectionKeys: true,
});`;
  return { workflow, source, ends: ["revoke", "delete"] };
};

const start202002 = async () => {
  const workflow = await Workflow202002.start();
  const source = `${workflow.programHead()}
const gold = new february.BucketClass("gold", {
  driver, name: "gold-" + namespace, supportedProtocols: ["s3"], releasePolicy: "Delete",
});
new february.Bucket("photos", { namespace, requestProtocol: "s3", bucketClass: gold, secretName: "photos-creds" });`;
  return { workflow, source, ends: ["delete"] };
};

const proposals = Object.entries({ "2020-07-08": start202007, "2020-02-27": start202002 });

for (const [proposal, begin] of includesFrozenModels ? proposals : []) {
  describe(`a renamed stack of the COSI proposal of ${proposal}, on a real API server`, function () {
    this.timeout(300_000);
    let parts: Awaited<ReturnType<typeof start202007>> | Awaited<ReturnType<typeof start202002>>;
    let stack: Stack;

    before(async () => {
      parts = await begin();
      stack = await parts.workflow.stack(parts.source);
      await stack.up();
      parts.workflow.driver.forget();
      await stack.succeed(["stack", "rename", "renamed"]);
    });
    after(() => parts.workflow.stop());

    it("replaces nothing, and has no trace of its previous name in the state after up", async () => {
      const steps = await stack.plannedSteps();
      assert.deepEqual(new Set(steps.map(({ op }) => op)), new Set(["update"]));
      await stack.up();
      assert.deepEqual(parts.workflow.driver.rpcs(), []);
      assert.deepEqual(await stack.plannedSteps(), []);
      assert.doesNotMatch((await stack.state()).text, /organization\/[-\w]+\/(?!renamed)/);
    });

    it("is destroyed like a stack that was never renamed", async () => {
      await stack.destroy();
      assert.deepEqual(parts.workflow.driver.rpcs(), parts.ends);
    });
  });
}
