import assert from "node:assert/strict";
import { bucketClaimKind } from "../../../provider/models/objectstorage-v1alpha1/kinds";
import type { LocalStore } from "../../../tools/local/store-access";
import { startLocalStore } from "../../../tools/local/store";
import { Cluster } from "../../support/kubernetes/cluster";
import { quickProgram } from "../../support/programs/program";
import { minioServer, type Server } from "../../support/recovery/advice/servers";
import { Stack } from "../../support/stack";
import { skipIfUnavailable } from "../../support/stores/start-or-skip";

/** With `TEAM`, Pulumi deletes a ConfigMap to replace it, before it checks any resource of this package. */
const source = `
const k8s = require("@pulumi/kubernetes");
const cosi = require("pulumi-cosi");

const annotations = { "pulumi.com/deletionPropagationPolicy": "background" };
const place = new k8s.core.v1.ConfigMap("place", {
  metadata: { namespace: "default", name: "place", annotations },
  data: { namespace: "default", team: process.env.TEAM ?? "shop" },
});
const namespace = place.data.namespace;
const driver = new cosi.Driver("store", { command: ["cosi-driver-s3"] }, { dependsOn: place });
const bucketClass = new cosi.objectstorage.BucketClass("gold", { driver, deletionPolicy: "Delete" });
const bucketAccessClass = new cosi.objectstorage.BucketAccessClass("keys", { driver, authenticationType: "Key" });
const bucketClaim = new cosi.objectstorage.BucketClaim("photos", { namespace, bucketClass, protocols: ["S3"] });
new cosi.objectstorage.BucketAccess("web", { namespace, bucketClaim, bucketAccessClass, credentialsSecretName: "web" });
new cosi.Bucket("other", { driver, name: "other", deletionPolicy: "Delete" });
`;

describe("a claim under the policy Delete, with the Pulumi CLI", function () {
  this.timeout(300_000);
  const stops: (() => Promise<unknown>)[] = [];
  let minio: LocalStore, store: Server, cluster: Cluster, stack: Stack;

  before(async function () {
    minio = await skipIfUnavailable(this, "minio", startLocalStore("minio"));
    stops.unshift(() => minio.stop());
    store = minioServer(minio);
    cluster = await Cluster.start({ controllerManager: false });
    stops.unshift(() => cluster.stop());
    stack = await Stack.create({ source }, { ...store.variables, ...cluster.variables, ...quickProgram });
    stops.unshift(() => stack.remove());
    await stack.succeed(["up", "--yes", "--skip-preview"]);
  });
  after(async () => {
    for (const stop of stops) await stop();
  });

  const counts = async () =>
    [await store.ids(), await store.accounts(), await cluster.client.list(bucketClaimKind)].map(
      ({ length }) => length,
    );

  it("is not replaced along with a dependency", async () => {
    const error = await stack.fail(["up", "--yes", "--skip-preview"], { TEAM: "web" });
    assert.match(error, /\[DataProtected\].*would be replaced/);
    assert.deepEqual(await counts(), [2, 1, 1]);
  });

  it("is deleted with its key by a targeted destroy", async () => {
    const target = ["--target", "**:BucketClaim::photos", "--target-dependents"];
    const output = await stack.succeed(["destroy", "--yes", "--skip-preview", ...target]);
    assert.doesNotMatch(output, /warning: /);
    assert.deepEqual([await counts(), await store.ids()], [[1, 0, 0], ["other"]]);
  });
});
