import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import type { KubernetesKind, KubernetesObject } from "../../../../provider/kubernetes/object";
import {
  bucketAccessKind,
  bucketClaimKind,
  bucketClassKind,
} from "../../../../provider/models/objectstorage-v1alpha1/kinds";
import { errors } from "../../../support/programs/output";
import type { Stack } from "../../../support/stack";
import { forceDelete } from "../../../support/kubernetes/manual-changes";
import { Workflow } from "../../../support/models/objectstorage/workflow";

const program = (endpoint: string, namespace: string): string => `
import * as cosi from "pulumi-cosi";
const driver = new cosi.Driver("store", { endpoint: ${JSON.stringify(endpoint)} });
const bucketClass = new cosi.objectstorage.BucketClass("gold", {
  driver, name: "${namespace}-gold", deletionPolicy: "Delete",
});
new cosi.objectstorage.BucketClass("spare", { driver, name: "${namespace}-spare" });
const bucketAccessClass = new cosi.objectstorage.BucketAccessClass("keys", {
  driver, name: "${namespace}-keys", authenticationType: "Key",
});
const photos = new cosi.objectstorage.BucketClaim("photos", { namespace: "${namespace}", bucketClass, protocols: ["S3"] });
const films = new cosi.objectstorage.BucketClaim("films", { namespace: "${namespace}", bucketClass, protocols: ["S3"] });
new cosi.objectstorage.BucketAccess("films-rw", {
  namespace: "${namespace}", bucketClaim: films, bucketAccessClass, credentialsSecretName: "films-creds",
});
`;

const told = (namespace: string): string[] => [
  `BucketClaim ${namespace}/photos`,
  `BucketAccess ${namespace}/films-rw`,
  `BucketClass ${namespace}-spare`,
];

/** @pulumi/kubernetes identifies objects by name, so it would adopt these on refresh and later delete them. */
describe("foreign objects that replaced deleted ones, on a real API server", function () {
  this.timeout(300_000);
  let workflow: Workflow;
  let stack: Stack;
  let theirs: KubernetesObject[];

  let replaced: readonly (readonly [KubernetesKind, { namespace?: string; name: string }, object])[];
  const current = (): Promise<(KubernetesObject | undefined)[]> =>
    Promise.all(replaced.map(([kind, reference]) => workflow.cluster.client.get(kind, reference)));

  before(async () => {
    workflow = await Workflow.start();
    const { driver, namespace, cluster } = workflow;
    stack = await workflow.stack(program(driver.fake.endpoint, namespace));
    await stack.up();
    const ofClaim = { bucketClaimName: "x", bucketAccessClassName: "x", credentialsSecretName: "x" };
    replaced = [
      [
        bucketClaimKind,
        { namespace, name: "photos" },
        { spec: { bucketClassName: "x", protocols: ["Azure"] } },
      ],
      [bucketAccessKind, { namespace, name: "films-rw" }, { spec: ofClaim }],
      [bucketClassKind, { name: `${namespace}-spare` }, { driverName: "x", deletionPolicy: "Delete" }],
    ];
    theirs = [];
    for (const [kind, reference, fields] of replaced) {
      await forceDelete(cluster.client, kind, reference);
      theirs.push(await cluster.client.create(kind, { metadata: { ...reference }, ...fields }));
    }
    driver.forget();
  });
  after(() => workflow.stop());

  it("are not deleted by a destroy without a refresh", async () => {
    const { driver, namespace } = workflow;
    // This stack owns the claim's bucket, which is kept for the next tests.
    driver.reject("delete", { code: status.FAILED_PRECONDITION, message: "not yet" });
    const text = await stack.fail(["destroy", "--yes", "--skip-preview", "--continue-on-error"]);
    for (const object of [`BucketAccess ${namespace}/films-rw`, `BucketClass ${namespace}-spare`]) {
      const refusal = `${object} was replaced by another object`;
      assert.equal(errors(text).filter((error) => error.includes(refusal)).length, 1, text);
    }
    assert.deepEqual(await current(), theirs);
    assert.deepEqual(driver.rpcs(), ["delete"]);
  });

  it("are reported on refresh and fail the next up [OS1-018]", async () => {
    const { driver, namespace } = workflow;
    driver.forget();
    const refreshed = await stack.succeed(["refresh", "--yes", "--skip-preview"]);
    const text = await stack.fail(["up", "--yes", "--skip-preview", "--continue-on-error"]);
    for (const object of told(namespace)) {
      const warning = `warning: ${object}: the live object was not created by pulumi-cosi`;
      assert.ok(refreshed.includes(warning), refreshed);
      const refusal = `${object} exists and was not created by pulumi-cosi`;
      assert.equal(errors(text).filter((error) => error.includes(refusal)).length, 1, text);
    }
    assert.deepEqual(await current(), theirs);
    assert.deepEqual(driver.rpcs(), []);
  });

  it("are not deleted by the subsequent destroy [OS1-018]", async () => {
    const { driver, namespace } = workflow;
    driver.forget();
    const text = await stack.fail(["destroy", "--yes", "--skip-preview", "--continue-on-error"]);
    for (const object of told(namespace)) {
      const refusal = `${object} was replaced by another object`;
      assert.equal(errors(text).filter((error) => error.includes(refusal)).length, 1, text);
    }
    assert.deepEqual(await current(), theirs);
    assert.deepEqual(driver.rpcs(), ["delete"]);
  });

  it("no longer block the stack once they are removed", async () => {
    const { driver, cluster } = workflow;
    for (const [kind, reference] of replaced) await cluster.client.delete(kind, reference);
    driver.forget();
    await stack.destroy();
    assert.deepEqual(driver.rpcs(), ["revoke", "delete"]);
    assert.deepEqual([...driver.buckets.keys(), ...driver.accounts.keys()], []);
    assert.deepEqual((await stack.state()).resources, []);
  });
});
