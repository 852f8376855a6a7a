import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { stackIdAnnotation } from "../../../provider/kubernetes/ownership";
import { bucketClaimKind, bucketClassKind } from "../../../provider/models/objectstorage-v1alpha1/kinds";
import { tools } from "../../../tools/toolchain/tools";
import { Cluster } from "../../support/kubernetes/cluster";
import { quickProgram } from "../../support/programs/program";
import { WatchedDriver } from "../../support/drivers/watched-driver";
import { Stack } from "../../support/stack";

/*
 * Fakes @pulumi/kubernetes 4.29 with the locked version. 4.29 creates with POST, or with server-side apply if the
 * provider has `upsertExistingObjects`. The locked plugin chooses between the same two requests by
 * `enableServerSideApply`, so the real API server returns the same AlreadyExists.
 */
const newer = { FAKE_NEWER: "1", PULUMI_K8S_ENABLE_SERVER_SIDE_APPLY: "false" };
const fakeNewerSdk = `
if (process.env.FAKE_NEWER) {
  require("@pulumi/kubernetes/package.json").version = "4.29.0";
  pulumi.runtime.registerStackTransformation(({ type, props, opts }) => {
    if (type !== "pulumi:providers:kubernetes") return undefined;
    const { upsertExistingObjects } = props;
    return { props: { ...props, upsertExistingObjects, enableServerSideApply: upsertExistingObjects }, opts };
  });
}`;

const program = `
import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import * as cosi from "pulumi-cosi";
${fakeNewerSdk}
const { ENDPOINT, KUBECONFIG: kubeconfig, STACK_IDS = "{}", COLLIDE } = process.env;
const ids = JSON.parse(STACK_IDS);
cosi.objectstorage.install({ stackId: ids.default });
cosi.objectstorage.install({ stackId: ids.kubeconfig, kubeconfig });
const driver = new cosi.Driver("store", { endpoint: ENDPOINT });
const provider = new k8s.Provider("mine", { kubeconfig: pulumi.secret(require("fs").readFileSync(kubeconfig, "utf8")) });

function claim(name, cluster, opts) {
  const bucketClass = new cosi.objectstorage.BucketClass(name, { driver, deletionPolicy: "Delete", ...cluster }, opts);
  const args = { namespace: "shop", bucketClass, protocols: ["S3"], ...cluster };
  return new cosi.objectstorage.BucketClaim(name, args, opts).bucketId;
}
export const buckets = [claim("default", {}, {}), claim("kubeconfig", { kubeconfig }, {}), claim("own", { kubeconfig }, { provider })];

if (COLLIDE) {
  new k8s.core.v1.Namespace("default", { metadata: { name: "shop" } });
  new k8s.core.v1.Namespace("own", { metadata: { name: "default" } }, { provider });
}
`;

describe("a Kubernetes provider whose create fails for an existing object", function () {
  this.timeout(300_000);
  let cluster: Cluster;
  let driver: WatchedDriver;
  let stack: Stack;
  let original: unknown;

  const objects = async () =>
    (await Promise.all([bucketClassKind, bucketClaimKind].map((kind) => cluster.client.list(kind)))).flat();
  const identities = async () => [
    (await objects()).map(({ metadata }) => metadata.uid),
    await stack.outputs(),
  ];

  before(async () => {
    cluster = await Cluster.start({ controllerManager: false });
    await cluster.createNamespace("shop");
    driver = await new WatchedDriver().start();
    stack = await Stack.create(
      { source: program },
      { ...cluster.variables, ...quickProgram, ENDPOINT: driver.fake.endpoint },
    );
    const plugin = (version: string) =>
      path.join(stack.environment.home, "plugins", `resource-kubernetes-v${version}`);
    fs.cpSync(plugin(tools["pulumi-resource-kubernetes"].version), plugin("4.29.0"), { recursive: true });
    await stack.up();
    original = await identities();
  });

  after(async () => {
    driver.fake.stop();
    await Promise.all([stack.remove(), cluster.stop()]);
  });

  it("replaces nothing and calls no driver in the upgrade", async () => {
    const steps = await stack.plannedSteps(newer);
    assert.deepEqual(
      steps.filter(({ urn }) => !urn.includes("pulumi:providers:")).map(({ op, urn }) => `${op} ${urn}`),
      [],
    );
    driver.forget();
    await stack.up(newer);
    assert.deepEqual(driver.events, []);
    assert.deepEqual(await identities(), original);
    await stack.succeed(["preview", "--expect-no-changes"], newer);
  });

  it("still rejects the program's other resources if their objects exist", async () => {
    const text = await stack.fail(["up", "--yes", "--skip-preview", "--continue-on-error"], {
      ...newer,
      COLLIDE: "1",
    });
    assert.match(text, /namespaces "shop" already exists/);
    assert.match(text, /namespaces "default" already exists/);
  });

  it("recovers objects whose creation was not recorded, as after a kill", async () => {
    const claims = (await stack.state()).resources.filter(({ type }) =>
      /^kubernetes:.*:BucketClaim$/.test(type),
    );
    assert.equal(claims.length, 3);
    for (const { urn } of claims)
      await stack.succeed(["state", "delete", "--yes", "--target-dependents", urn]);
    await stack.up(newer);
    assert.deepEqual(await identities(), original);
  });

  it("recovers a lost state with stackId, and destroys it", async () => {
    const ids = (await objects()).map(({ metadata }) => [
      metadata.name,
      metadata.annotations?.[stackIdAnnotation],
    ]);
    await stack.succeed(["stack", "rm", "--force", "--yes"]);
    await stack.succeed(["stack", "init", "test"]);
    await stack.succeed(["up", "--yes"], { ...newer, STACK_IDS: JSON.stringify(Object.fromEntries(ids)) });
    assert.deepEqual(await identities(), original);
    await stack.destroy(newer);
    assert.deepEqual(await objects(), []);
  });
});
