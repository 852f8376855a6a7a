import assert from "node:assert/strict";
import { decoded, secretFormat } from "../../../provider/kubernetes/data-object-format";
import { fieldAt } from "../../../provider/kubernetes/fields";
import { namespaceKind, secretKind } from "../../../provider/kubernetes/object";
import { withoutNodes } from "../../../tools/demo/without-nodes";
import { startLocalStore } from "../../../tools/local/store";
import { driverEnvironment, type LocalStore } from "../../../tools/local/store-access";
import { administratorOf } from "../../../tools/local/stores/administrator";
import { precompile } from "../../../tools/setup/preload/precompiled-program.cjs";
import { Cluster } from "../kubernetes/cluster";
import { quickProgram } from "../programs/program";
import type { Invocation } from "../sequences/executors/executor";
import { simulatedExecutor } from "../sequences/executors/simulated";
import { Stack } from "../stack";
import { inventory } from "../stores/probes";

const deploymentKind = { apiVersion: "apps/v1", kind: "Deployment", plural: "deployments" };

/** @param replicas A negative number makes the rollout fail. */
export const program = (declaration: string, replicas = 1) => `${withoutNodes}
import * as k8s from "@pulumi/kubernetes";
import * as cosi from "pulumi-cosi";
const [driver, namespace] = [new cosi.Driver("store", { command: ["cosi-driver-s3"] }), "shop"];
${declaration}
new k8s.apps.v1.Deployment("web", {
  metadata: { namespace, name: "web" },
  spec: {
    replicas: ${replicas},
    selector: { matchLabels: { app: "web" } },
    template: {
      metadata: { labels: { app: "web" }, annotations },
      spec: { containers: [{ name: "web", image: "web", envFrom }] },
    },
  },
});
`;

export const appBucket = (args: string) =>
  `const { endpoint, region, envFrom, podAnnotations: annotations } = new cosi.AppBucket("photos", { namespace, driver, ${args} });`;

export const upFails = (stack: Stack) => stack.fail(["up", "--yes", "--skip-preview"]);

/** Gives a suite a store and an API server for stacks that run {@link program} with the Pulumi CLI or the simulated engine. */
export function useDeploymentStacks() {
  const cleanup: (() => unknown)[] = [];
  let cluster: Cluster;
  let store: LocalStore;

  before(async () => {
    store = await startLocalStore("seaweedfs");
    cleanup.unshift(() => store.stop());
    cluster = await Cluster.start({ controllerManager: false });
    cleanup.unshift(() => cluster.stop());
    await cluster.client.create(namespaceKind, { metadata: { name: "shop" } });
  });
  after(async () => {
    for (const stop of cleanup) await stop();
  });

  async function createStack(): Promise<Stack> {
    const variables = { ...cluster.variables, ...driverEnvironment(store), ...quickProgram };
    const stack = await Stack.create(
      { source: "" },
      { ...variables, PULUMI_SKIP_CHECKPOINTS: "true", PULUMI_EXPERIMENTAL: "true" },
    );
    cleanup.unshift(() => stack.remove());
    return stack;
  }

  /** Its commands return their warnings and errors. Each `up` starts with a preview. */
  async function createSimulatedStack() {
    const executor = await simulatedExecutor();
    cleanup.unshift(() => executor.stop());
    const stack = await executor.createStack("simulated");
    const variables = { ...cluster.variables, ...driverEnvironment(store) };
    async function run(command: Invocation["command"], source: string, expected: string): Promise<string> {
      const script = { type: "Script", name: "program", args: { source: precompile(source) } };
      const { status, output } = await stack.run({ command, program: [script], variables });
      assert.equal(status, expected, output);
      return output;
    }
    return {
      up: (source: string) => run("up", source, "succeeded"),
      failingUp: (source: string) => run("up", source, "failed"),
      destroy: () => run("destroy", "", "succeeded"),
    };
  }

  async function observe() {
    const data = decoded(secretFormat, await cluster.get(secretKind, "photos", "shop"));
    const read = (variable: string) => data[variable] ?? assert.fail(`the Secret has no ${variable}`);
    const { metadata, spec } = await cluster.get(deploymentKind, "web", "shop");
    const key = {
      bucket: read("BUCKET_NAME"),
      endpoint: read("AWS_ENDPOINT_URL_S3"),
      region: read("AWS_REGION"),
      accessKeyId: read("AWS_ACCESS_KEY_ID"),
      secretAccessKey: read("AWS_SECRET_ACCESS_KEY"),
    };
    return { key, uid: metadata.uid, template: fieldAt(spec, "template") };
  }

  const contents = () => inventory(administratorOf(store));

  return { createStack, createSimulatedStack, observe, contents, cluster: () => cluster, store: () => store };
}
