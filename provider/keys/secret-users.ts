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
  /** When its newest container did. Infinite if it mounts the Secret, because it can then read it at any time. */
  readonly lastReadAt: number;
  /** The end of its grace period, if it is terminating. */
  readonly terminatesAt: number | undefined;
  readonly workload: Workload;
  readonly annotations: Readonly<Record<string, string>>;
}

/** Lists the Pods that use one of the Secrets in a variable or a volume. */
export async function listSecretUsers(
  client: KubernetesClient,
  namespace: string,
  secretNames: readonly string[],
): Promise<SecretUser[]> {
  const pods = await listPods(client, namespace);
  const workloadOf = workloadReader(client, namespace, pods);
  const isListed = (name: unknown) => secretNames.some((own) => own === name);
  return Promise.all(
    pods
      .filter((pod) => secretsOf(pod).some(isListed))
      .map(async (pod) => ({
        ...userOf(pod, mountedSecretsOf(pod).some(isListed)),
        namespace,
        workload: await workloadOf(pod),
      })),
  );
}

/** The names of the Secrets that the Pods of a namespace use. */
export async function listUsedSecrets(client: KubernetesClient, namespace: string): Promise<string[]> {
  const names = (await listPods(client, namespace)).flatMap(secretsOf);
  return [...new Set(names.filter((name) => typeof name === "string"))];
}

function listPods(client: KubernetesClient, namespace: string): Promise<readonly KubernetesObject[]> {
  return client.list(podKind, { namespace, fieldSelector: "status.phase!=Succeeded,status.phase!=Failed" });
}

function secretsOf(pod: KubernetesObject): unknown[] {
  const containers = [...listAt(pod, "spec", "containers"), ...listAt(pod, "spec", "initContainers")];
  return [
    ...containers.flatMap((container) => [
      ...listAt(container, "envFrom").map((source) => fieldAt(source, "secretRef", "name")),
      ...listAt(container, "env").map((variable) => fieldAt(variable, "valueFrom", "secretKeyRef", "name")),
    ]),
    ...mountedSecretsOf(pod),
  ];
}

function mountedSecretsOf(pod: KubernetesObject): unknown[] {
  return listAt(pod, "spec", "volumes").flatMap((volume) => [
    fieldAt(volume, "secret", "secretName"),
    ...listAt(volume, "projected", "sources").map((source) => fieldAt(source, "secret", "name")),
  ]);
}

function userOf(
  { metadata, status }: KubernetesObject,
  isMounted: boolean,
): Omit<SecretUser, "namespace" | "workload"> {
  const { name, annotations = {}, deletionTimestamp } = metadata;
  const starts = [...listAt(status, "containerStatuses"), ...listAt(status, "initContainerStatuses")]
    .map((container) => Date.parse(String(fieldAt(container, "state", "running", "startedAt"))))
    .filter(Number.isFinite);
  // A node's clock can be behind, but no container starts before its Pod is created.
  const createdAt = Date.parse(String(fieldAt(metadata, "creationTimestamp")));
  return {
    name,
    readAt: Math.max(createdAt, Math.min(...starts)),
    lastReadAt: isMounted ? Infinity : Math.max(createdAt, ...starts),
    terminatesAt: deletionTimestamp === undefined ? undefined : Date.parse(deletionTimestamp),
    annotations,
  };
}
