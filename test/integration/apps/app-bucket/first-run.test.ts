import assert from "node:assert/strict";
import { secretKind } from "../../../../provider/kubernetes/object";
import { driverEnvironment } from "../../../../tools/local/store-access";
import { administratorOf } from "../../../../tools/local/stores/administrator";
import {
  startControllerEnvironment,
  type ControllerEnvironment,
} from "../../../support/models/controller-mode/environment";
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
  let env: ControllerEnvironment;
  let stack: Stack;
  let empty: unknown;

  const storeContents = () => inventory(administratorOf(env.store));

  before(async () => {
    env = await startControllerEnvironment();
    const variables = { ...env.cluster.variables, ...driverEnvironment(env.store), ...quickProgram };
    stack = await Stack.create({ source: program }, variables);
    empty = await storeContents();
  });
  after(async () => {
    await stack.remove();
    await env.stop();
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
    await env.cluster.get(secretKind, "photos", "shop");
    const preview = await stack.succeed(["preview", "--diff", "--expect-no-changes"]);
    assert.doesNotMatch(preview, /unknown|^\s*[-+~] /m);
  });
});
