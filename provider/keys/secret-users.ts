import type { KubernetesClient } from "../kubernetes/client";
import { fieldAt, listAt } from "../kubernetes/fields";
import { podKind, type KubernetesObject } from "../kubernetes/object";
import { workloadReader, type Workload } from "../kubernetes/workloads";

/** A Pod that reads a Secret and has not finished. Times are in milliseconds since the epoch. */
export interface SecretUser {
  readonly namespace: string;
  readonly name: string;
  readonly createdAt: number;
  /** When the oldest container whose copy is still in use read the Secret. Infinite if none has started. */
  readonly readAt: number;
  /** When its newest container did. A mounted Secret can be read at any time, so this is then infinite. */
  readonly lastReadAt: number;
  /** The end of its grace period, if it is terminating. */
  readonly terminatesAt: number | undefined;
  readonly workload: Workload;
  readonly annotations: Readonly<Record<string, string>>;
  readonly labels: Readonly<Record<string, string>>;
}

export function isRunning({ readAt }: SecretUser): boolean {
  return Number.isFinite(readAt);
}

/** Lists the Pods that use the Secret in a variable or a volume. */
export async function listSecretUsers(
  client: KubernetesClient,
  { namespace, name }: { readonly namespace: string; readonly name: string },
): Promise<SecretUser[]> {
  const pods = await listPods(client, namespace);
  const workloadOf = workloadReader(client, namespace, pods);
  const users = pods.filter((pod) => usedSecretsOf(pod).includes(name));
  return Promise.all(
    users.map(async (pod) => ({ ...userOf(pod, name), namespace, workload: await workloadOf(pod) })),
  );
}

/** The names of the Secrets that the Pods of a namespace use. */
export async function listUsedSecrets(client: KubernetesClient, namespace: string): Promise<string[]> {
  return [...new Set((await listPods(client, namespace)).flatMap(usedSecretsOf))];
}

function listPods(client: KubernetesClient, namespace: string): Promise<readonly KubernetesObject[]> {
  return client.list(podKind, { namespace, fieldSelector: "status.phase!=Succeeded,status.phase!=Failed" });
}

export function usedSecretsOf(pod: KubernetesObject): string[] {
  const containers = [...listAt(pod, "spec", "containers"), ...listAt(pod, "spec", "initContainers")];
  const volumes = listAt(pod, "spec", "volumes");
  return [...containers.flatMap(variableSecretsOf), ...volumes.flatMap(volumeSecretsOf)].filter(
    (name) => typeof name === "string",
  );
}

function variableSecretsOf(container: unknown): unknown[] {
  return [
    ...listAt(container, "envFrom").map((source) => fieldAt(source, "secretRef", "name")),
    ...listAt(container, "env").map((variable) => fieldAt(variable, "valueFrom", "secretKeyRef", "name")),
  ];
}

function volumeSecretsOf(volume: unknown): unknown[] {
  return [
    fieldAt(volume, "secret", "secretName"),
    ...listAt(volume, "projected", "sources").map((source) => fieldAt(source, "secret", "name")),
  ];
}

export function userOf(
  pod: KubernetesObject,
  secretName: string,
): Omit<SecretUser, "namespace" | "workload"> {
  const { metadata, status } = pod;
  const { name, annotations = {}, labels = {}, deletionTimestamp } = metadata;
  const nameOf = (named: unknown) => fieldAt(named, "name");
  const volumes = listAt(pod, "spec", "volumes")
    .filter((one) => volumeSecretsOf(one).includes(secretName))
    .map(nameOf);
  const readsSecret = (container: unknown) =>
    variableSecretsOf(container).includes(secretName) ||
    listAt(container, "volumeMounts").some((mount) => volumes.includes(nameOf(mount)));
  // An init container can copy the key into a file, and does not run again when another container restarts. So the Pod
  // keeps what a successful one has read. One that has failed reads the Secret again.
  const readers = listAt(pod, "spec", "initContainers").filter(readsSecret).map(nameOf);
  const initialized = listAt(status, "initContainerStatuses")
    .filter((container) => readers.includes(nameOf(container)))
    .map((container) => fieldAt(container, "state", "terminated"))
    .filter((run) => fieldAt(run, "exitCode") === 0);
  const running = [...listAt(status, "containerStatuses"), ...listAt(status, "initContainerStatuses")].map(
    (container) => fieldAt(container, "state", "running"),
  );
  const starts = [...initialized, ...running]
    .map((run) => Date.parse(String(fieldAt(run, "startedAt"))))
    .filter(Number.isFinite);
  // A node's clock can be behind, so a start before the Pod's creation counts as that creation.
  const createdAt = Date.parse(String(fieldAt(metadata, "creationTimestamp")));
  return {
    name,
    createdAt,
    readAt: Math.max(createdAt, Math.min(...starts)),
    lastReadAt: volumes.length > 0 ? Infinity : Math.max(createdAt, ...starts),
    terminatesAt: deletionTimestamp === undefined ? undefined : Date.parse(deletionTimestamp),
    annotations,
    labels,
  };
}
