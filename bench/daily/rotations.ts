import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import type { KubernetesClient } from "../../provider/kubernetes/client";
import { podKind } from "../../provider/kubernetes/object";
import { Cluster } from "../../test/support/kubernetes/cluster";
import { FakeDeployment } from "../../test/support/kubernetes/fake-deployment";
import type { Stack } from "../../tools/local/stack";
import { startLocalStore } from "../../tools/local/store";
import { measure } from "../measure/command";
import { precompiledStack, withoutCheckpoints } from "../measure/stack";
import { ApiReader } from "../parts/api-reader";
import { up, withBuild, type Scenario } from "./scenario";

const namespace = "bench";
const keys = 10;
const rolloutSeconds = [0, 30];

const program = (endpoint: string, names: readonly string[]) => `
import * as cosi from "pulumi-cosi";
const driver = new cosi.Driver("store", { s3: { endpoint: "${endpoint}", credentialsFromEnv: "STORE" } });
for (const name of ${JSON.stringify(names)}) {
  const rotation = { trigger: process.env["BENCH_TRIGGER"] };
  new cosi.AppBucket(name, { namespace: "${namespace}", driver, rotation, restartWorkloads: true });
}`;

/** Ten concurrent rotations on MinIO. Each restarts a fake Deployment, among other Pods that only fill the lists. */
export const rotations: Scenario = {
  columns: ["Build", "Pods", "Rollouts take, seconds", "MB of Pod lists", "CPU seconds", "Seconds"],
  defaultSize: 3000,
  async *rows(pods, { builds }) {
    const stops: (() => Promise<void>)[] = [];
    try {
      const store = await startLocalStore("minio");
      stops.unshift(() => store.stop());
      const cluster = await Cluster.start({ controllerManager: false });
      stops.unshift(() => cluster.stop());
      await cluster.createNamespace(namespace);
      await createPods(cluster.client, pods - keys);
      const api = new ApiReader(cluster.plane.kubeconfig);
      const variables = {
        ...cluster.variables,
        ...withoutCheckpoints,
        STORE_ACCESS_KEY_ID: store.accessKeyId,
        STORE_SECRET_ACCESS_KEY: store.secretAccessKey,
      };
      for (const [index, build] of builds.entries()) {
        const names = Array.from({ length: keys }, (_, key) => `app-${index}-${key}`);
        const stack = await precompiledStack(program(store.endpoint, names), variables);
        yield* await withBuild(build, stack, async () => {
          await stack.up({ BENCH_TRIGGER: "first" });
          const deployments = await Promise.all(
            names.map((name) => FakeDeployment.start(cluster.client, { namespace, name, secret: name })),
          );
          const rows = [];
          for (const seconds of rolloutSeconds) {
            const before = await listedBytes(api);
            const { cpuSeconds, wallSeconds } = await rotate(stack, deployments, seconds);
            const megabytes = ((await listedBytes(api)) - before) / 1e6;
            rows.push([
              build.name,
              pods,
              seconds,
              megabytes.toFixed(0),
              cpuSeconds.toFixed(1),
              wallSeconds.toFixed(0),
            ]);
          }
          await Promise.all(deployments.map((deployment) => deployment.remove()));
          return rows;
        });
      }
    } finally {
      for (const stop of stops) await stop();
    }
  },
};

async function createPods(client: KubernetesClient, count: number): Promise<void> {
  const create = (name: string) => {
    const containers = [{ name: "app", image: "app", envFrom: [{ secretRef: { name } }] }];
    const spec = { containers, automountServiceAccountToken: false };
    return client.create(podKind, { metadata: { namespace, name, labels: { app: name } }, spec });
  };
  const lanes = 10;
  await Promise.all(
    Array.from({ length: lanes }, async (_, lane) => {
      for (let index = lane; index < count; index += lanes) await create(`other-${index}`);
    }),
  );
}

/** Rotates every key. The rollouts finish `seconds` after the first restart. */
async function rotate(stack: Stack, deployments: readonly FakeDeployment[], seconds: number) {
  const keysInUse = () => deployments.map(({ variables }) => variables["AWS_ACCESS_KEY_ID"]);
  const restarts = async () => String(await Promise.all(deployments.map((one) => one.restarts())));
  const [oldKeys, oldRestarts] = [keysInUse(), await restarts()];
  for (const deployment of deployments) deployment.stalls = seconds > 0;
  const finishRollouts = async () => {
    while ((await restarts()) === oldRestarts) await pause(500);
    await pause(seconds * 1000);
    for (const deployment of deployments) deployment.stalls = false;
  };
  // Pulumi's default parallelism depends on the number of cores.
  const update = measure(stack, [...up, "--parallel", "16"], { BENCH_TRIGGER: `wait-${seconds}` });
  await Promise.race([update, finishRollouts()]);
  const cost = await update;
  assert.ok(
    keysInUse().every((key) => !oldKeys.includes(key)),
    "A Deployment still has its old key.",
  );
  return cost;
}

/** The bytes of all Pod lists that the API server has sent, from its metrics. */
async function listedBytes(api: ApiReader): Promise<number> {
  const metric =
    /^apiserver_response_sizes_sum\{.*resource="pods",scope="namespace".*verb="LIST".*\} (\S+)$/m;
  return Number(metric.exec(await api.text("/metrics"))?.[1] ?? 0);
}
