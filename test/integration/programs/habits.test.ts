import assert from "node:assert/strict";
import * as path from "node:path";
import { secretKind } from "../../../provider/kubernetes/object";
import { bucketAccessKind, bucketClaimKind } from "../../../provider/models/objectstorage-v1alpha1/kinds";
import { WatchedDriver } from "../../support/drivers/watched-driver";
import { Cluster } from "../../support/kubernetes/cluster";
import { quickProgram } from "../../support/programs/program";
import { Stack } from "../../support/stack";

const source = `
import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import * as cosi from "pulumi-cosi";

const isStrict = process.env["STRICT"] === "yes";
if (isStrict) {
  pulumi.runtime.registerStackTransformation(({ type, props, opts }) => {
    if (!type.startsWith("kubernetes:")) return undefined;
    const metadata = { ...props.metadata, name: "other", labels: { ...props.metadata.labels, team: "shop" } };
    return { props: { ...props, metadata }, opts };
  });
}
const labelled: pulumi.ResourceTransform = ({ type, props, opts }) => {
  if (!type.startsWith("kubernetes:")) return undefined;
  const metadata = pulumi.output(props.metadata).apply((own) => ({ ...own, labels: { ...own?.labels, tier: "hot" } }));
  return { props: { ...props, metadata }, opts };
};

const providers = [
  new k8s.Provider("prod", { kubeconfig: process.env["KUBECONFIG"] }),
  ...(isStrict ? [new pulumi.ProviderResource("pulumi-nodejs", "dynamic")] : []),
];
const opts = { parent: new pulumi.ComponentResource("acme:index:Team", "web", {}, { providers }) };
const empty = { labels: {}, annotations: {} };
const namespace = "default";
const driver = new cosi.Driver("store", {}, opts);
const { objectstorage, objectbucket } = cosi;

const bucketClass = new objectstorage.BucketClass("gold", { ...empty, driver, parameters: {} }, opts);
const bucketAccessClass = new objectstorage.BucketAccessClass("keys", { ...empty, driver, authenticationType: "Key", parameters: {} }, opts);
const bucketClaim = new objectstorage.BucketClaim("photos", { ...empty, namespace, bucketClass, protocols: ["S3"] },
  { ...opts, transforms: isStrict ? [labelled] : [] });
new objectstorage.BucketAccess("photos", {
  ...empty, namespace, bucketClaim, bucketAccessClass, credentialsSecretName: "photos",
  secretLabels: isStrict ? { team: "shop" } : {}, secretAnnotations: {},
}, opts);
const storageClass = new objectbucket.StorageClass("rook", { ...empty, driver, parameters: {}, viewers: [] }, opts);
new objectbucket.ObjectBucketClaim("films", { ...empty, namespace, storageClass, generateBucketName: "films", additionalConfig: {} }, opts);
new objectbucket.ClaimUserRole("users", { ...empty, namespace, subjects: [{ kind: "Group", name: "web" }] }, opts);
new objectstorage.Bucket("old", { ...empty, bucketClass, existingBucketId: "old", protocols: ["S3"], parameters: {} }, opts);
new cosi.AppBucket("logs", { namespace, driver, parameters: {}, secretLabels: isStrict ? { team: "shop" } : {}, secretAnnotations: {} }, opts);
const ofJuly = { ...empty, provisioner: "stores/s3.example.com", parameters: {} };
new cosi.cosi20200708.BucketClass("july", { ...ofJuly, protocol: "s3", additionalPermittedNamespaces: [] }, opts);
new cosi.cosi20200708.Bucket("july", { ...ofJuly, protocol: { s3: { bucketName: "july" } }, permittedNamespaces: [] }, opts);
`;

describe("a program with ordinary Pulumi habits", function () {
  this.timeout(600_000);
  let cluster: Cluster;
  let driver: WatchedDriver;
  let stack: Stack;

  before(async () => {
    [cluster, driver] = await Promise.all([
      Cluster.start({ controllerManager: false }),
      new WatchedDriver().start(),
    ]);
    stack = await Stack.create(
      { source },
      { ...quickProgram, ...cluster.variables, COSI_ENDPOINT: driver.fake.endpoint },
    );
    await stack.up();
  });
  after(async () => {
    await stack.remove();
    driver.fake.stop();
    await cluster.stop();
  });

  it("has no drift from empty labels, annotations and parameters", async () => {
    await stack.succeed(["preview", "--refresh", "--expect-no-changes", "--diff"]);
  });

  it("disables the default providers and adds labels in place, with a saved plan", async () => {
    const objects = () =>
      Promise.all(
        [bucketClaimKind, bucketAccessKind, secretKind].map((kind) => cluster.get(kind, "photos", "default")),
      );
    const before = await objects();
    await stack.succeed(["config", "set", "pulumi:disable-default-providers", '["*"]']);
    const variables = { STRICT: "yes", PULUMI_EXPERIMENTAL: "true" };
    const plan = path.join(stack.folder, "plan.json");

    const preview = await stack.succeed(["preview", "--save-plan", plan], variables);
    assert.doesNotMatch(preview, /to replace/);
    assert.match(preview, /\[OptionIgnored] BucketClaim photos: .*metadata\.name is ignored/);

    await stack.succeed(["up", "--yes", "--skip-preview", "--plan", plan], variables);
    const after = await objects();
    assert.deepEqual(
      after.map(({ metadata }) => metadata.uid),
      before.map(({ metadata }) => metadata.uid),
    );
    assert.deepEqual(
      after.map(({ metadata }) => metadata.labels),
      [{ team: "shop", tier: "hot" }, { team: "shop" }, { team: "shop" }],
    );
    assert.deepEqual(after[2]?.["data"], before[2]?.["data"]);
  });
});
