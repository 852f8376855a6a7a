// Workloads that hold a key while a release is recorded. Snapshots have no Pods, so these end before the snapshot.
import { setTimeout as pause } from "node:timers/promises";
import { stringAt } from "../../../provider/kubernetes/fields";
import { deploymentKind, podKind } from "../../../provider/kubernetes/object";
import { FakeDeployment } from "../../support/kubernetes/fake-deployment";
import { nextSecond } from "../../support/kubernetes/fake-pods";
import type { Sandbox } from "../support/sandbox";

const namespace = "shop";
const serviceAccountKind = { apiVersion: "v1", kind: "ServiceAccount", plural: "serviceaccounts" };

async function prepare({ cluster }: Sandbox) {
  const client = await cluster.client();
  await client.create(serviceAccountKind, { metadata: { namespace, name: "default" } });
  await nextSecond();
  const removePods = async () => {
    for (const { metadata } of await client.list(podKind, { namespace }))
      await client.delete(podKind, metadata);
  };
  return { client, removePods };
}

/** Starts a Pod that nothing restarts. @returns A function that removes it. */
export async function startPod(sandbox: Sandbox, secret: string): Promise<() => Promise<void>> {
  const { client, removePods } = await prepare(sandbox);
  const container = { name: "app", image: "app" };
  const containers = [{ ...container, envFrom: [{ secretRef: { name: secret } }] }];
  const { metadata } = await client.create(podKind, {
    metadata: { namespace, name: "holder" },
    spec: { automountServiceAccountToken: false, containers },
  });
  const state = { running: { startedAt: stringAt(metadata, "creationTimestamp") } };
  const containerStatuses = [{ ...container, imageID: "", ready: true, restartCount: 0, state }];
  await client.patchStatus(podKind, metadata, { phase: "Running", containerStatuses });
  await nextSecond();
  return removePods;
}

/** Runs an action beside a Deployment whose chart declares the annotation that a restart would set. */
export async function withChart(
  sandbox: Sandbox,
  secret: string,
  action: () => Promise<unknown>,
): Promise<void> {
  const { client, removePods } = await prepare(sandbox);
  const reference = { namespace, name: "chart" };
  const deployment = await FakeDeployment.start(client, { ...reference, secret, isStepped: true });
  const annotations = { "kubectl.kubernetes.io/restartedAt": "1" };
  const patch = { spec: { template: { metadata: { annotations } } } };
  await client.patch(deploymentKind, reference, patch, { fieldManager: "helm" });
  await deployment.step();
  await nextSecond();
  const finished = action().then(() => true);
  while (!(await Promise.race([finished, pause(200, false)]))) await deployment.step();
  await removePods();
}
