import type { KubernetesClient } from "../kubernetes/client";
import { fieldAt, listAt } from "../kubernetes/fields";
import { podKind, type KubernetesObject } from "../kubernetes/object";
import { workloadReader, type Workload } from "../kubernetes/workloads";

/** A Pod that reads a Secret and has not finished. Times are in milliseconds since the epoch. */
export interface SecretUser {
  readonly namespace: string;
  readonly name: string;
  /** When its oldest running container read the Secret. Infinite if none is running. */
  readonly readAt: number;
  /** When its newest container did. A mounted Secret can be read at any time, so this is then infinite. */
  readonly lastReadAt: number;
  /** The end of its grace period, if it is terminating. */
  readonly terminatesAt: number | undefined;
  readonly workload: Workload;
  readonly annotations: Readonly<Record<string, string>>;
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
  return [
    ...containers.flatMap((container) => [
      ...listAt(container, "envFrom").map((source) => fieldAt(source, "secretRef", "name")),
      ...listAt(container, "env").map((variable) => fieldAt(variable, "valueFrom", "secretKeyRef", "name")),
    ]),
    ...mountedSecretsOf(pod),
  ].filter((name) => typeof name === "string");
}

function mountedSecretsOf(pod: KubernetesObject): unknown[] {
  return listAt(pod, "spec", "volumes").flatMap((volume) => [
    fieldAt(volume, "secret", "secretName"),
    ...listAt(volume, "projected", "sources").map((source) => fieldAt(source, "secret", "name")),
  ]);
}

export function userOf(
  pod: KubernetesObject,
  secretName: string,
): Omit<SecretUser, "namespace" | "workload"> {
  const { metadata, status } = pod;
  const { name, annotations = {}, deletionTimestamp } = metadata;
  const starts = [...listAt(status, "containerStatuses"), ...listAt(status, "initContainerStatuses")]
    .map((container) => Date.parse(String(fieldAt(container, "state", "running", "startedAt"))))
    .filter(Number.isFinite);
  // A node's clock can be behind, so a start before the Pod's creation counts as that creation.
  const createdAt = Date.parse(String(fieldAt(metadata, "creationTimestamp")));
  return {
    name,
    readAt: Math.max(createdAt, Math.min(...starts)),
    lastReadAt: mountedSecretsOf(pod).includes(secretName) ? Infinity : Math.max(createdAt, ...starts),
    terminatesAt: deletionTimestamp === undefined ? undefined : Date.parse(deletionTimestamp),
    annotations,
  };
}
