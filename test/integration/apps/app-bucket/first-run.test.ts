import assert from "node:assert/strict";
import { secretKind } from "../../../../provider/kubernetes/object";
import { startLocalStore } from "../../../../tools/local/store";
import { driverEnvironment, type LocalStore } from "../../../../tools/local/store-access";
import { administratorOf } from "../../../../tools/local/stores/administrator";
import { Cluster } from "../../../support/kubernetes/cluster";
import { errors } from "../../../support/programs/output";
import { quickProgram } from "../../../support/programs/program";
import { assertCode } from "../../../support/errors";
import { Stack } from "../../../support/stack";
import { inventory } from "../../../support/stores/probes";

const program = `
import * as k8s from "@pulumi/kubernetes";
import * as cosi from "pulumi-cosi";
export const driver = new cosi.Driver("store", { command: ["cosi-driver-s3"] });
export const photos = new cosi.AppBucket("photos", { namespace: "shop", driver });
`;

describe("the first run of a program with an AppBucket", function () {
  this.timeout(600_000);
  const up = ["up", "--yes", "--skip-preview"];
  let store: LocalStore;
  let cluster: Cluster;
  let stack: Stack;
  let empty: unknown;

  const storeContents = () => inventory(administratorOf(store));

  before(async () => {
    [store, cluster] = await Promise.all([
      startLocalStore("seaweedfs"),
      Cluster.start({ controllerManager: false }),
    ]);
    const variables = { ...cluster.variables, ...driverEnvironment(store), ...quickProgram };
    stack = await Stack.create({ source: program }, variables);
    empty = await storeContents();
  });
  after(async () => {
    await stack.remove();
    await Promise.all([store.stop(), cluster.stop()]);
  });

  it("previews without a kubeconfig, and then fails before it creates anything in the store", async () => {
    const text = await stack.fail(["up", "--yes"], {
      KUBECONFIG: "/missing/kubeconfig",
      KUBERNETES_SERVICE_HOST: "",
    });
    assert.match(text, /^Updating /m);
    assertCode(errors(text).join(), "InvalidKubeconfig");
    assert.deepEqual(await storeContents(), empty);
  });

  it("fails without the namespace before it creates anything in the store", async () => {
    assertCode(errors(await stack.fail(up)).join(), "KubernetesRejected", "shop", "Create the namespace");
    assert.deepEqual(await storeContents(), empty);
  });

  it("succeeds if it creates the namespace without a dependency, and then previews no change of its exports", async () => {
    stack.write(`${program}
new k8s.core.v1.Namespace("shop", { metadata: { name: "shop" } });
export const bucket = new cosi.Bucket("logs", { driver, parameters: undefined });
export const access = new cosi.BucketAccess("logs", { bucket });
`);
    await stack.succeed(up);
    await cluster.get(secretKind, "photos", "shop");
    const preview = await stack.succeed(["preview", "--diff", "--expect-no-changes"]);
    assert.doesNotMatch(preview, /unknown|^\s*[-+~] /m);
  });
});
