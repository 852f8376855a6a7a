import { backupOf, ownedKeys } from "../kubernetes/adoption";
import type { KubernetesClient } from "../kubernetes/client";
import { fieldAt, listAt, stringsAt } from "../kubernetes/fields";
import { podKind, secretKind, type KubernetesObject } from "../kubernetes/object";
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

/** The state of a component's Secret also has its data, which a removal has taken out of a shared Secret. */
interface UsedSecret {
  readonly namespace: string;
  readonly name: string;
  readonly adopted?: boolean | undefined;
  readonly data?: Readonly<Record<string, string>> | undefined;
}

/** A variable or a volume that names a Secret. It gets the values of `keys`, or all if there are none. */
interface Reference {
  readonly name: unknown;
  readonly keys: readonly unknown[];
}

/** Lists the Pods that use the Secret in a variable or a volume, unless they read only the values of others. */
export async function listSecretUsers(client: KubernetesClient, secret: UsedSecret): Promise<SecretUser[]> {
  const { namespace, name } = secret;
  const pods = await listPods(client, namespace);
  const workloadOf = workloadReader(client, namespace, pods);
  const selectsKeys = pods.flatMap(referencesOf).some((one) => one.name === name && one.keys.length > 0);
  const otherKeys = selectsKeys ? await keysOfOthers(client, secret) : [];
  const users = pods.filter((pod) => referencesOf(pod).some(readsFrom(name, otherKeys)));
  return Promise.all(
    users.map(async (pod) => ({
      ...userOf(pod, name, otherKeys),
      namespace,
      workload: await workloadOf(pod),
    })),
  );
}

/** The data keys of an adopted Secret that are not the component's. A key in the backup has been, so a Pod may hold it. */
async function keysOfOthers(client: KubernetesClient, secret: UsedSecret): Promise<string[]> {
  const live = await client.get(secretKind, secret);
  const owned = live && (ownedKeys(live) ?? (secret.adopted === true ? [] : undefined));
  if (live === undefined || owned === undefined) return [];
  const former = { ...stringsAt(await client.get(secretKind, backupOf(live)), "data"), ...secret.data };
  return Object.keys(stringsAt(live, "data")).filter(
    (key) => !owned.includes(key) && !Object.hasOwn(former, key),
  );
}

function readsFrom(secretName: string, otherKeys: readonly unknown[]): (reference: Reference) => boolean {
  return ({ name, keys }) =>
    name === secretName && (keys.length === 0 || keys.some((key) => !otherKeys.includes(key)));
}

/** The names of the Secrets that the Pods of a namespace use. */
export async function listUsedSecrets(client: KubernetesClient, namespace: string): Promise<string[]> {
  return [...new Set((await listPods(client, namespace)).flatMap(usedSecretsOf))];
}

function listPods(client: KubernetesClient, namespace: string): Promise<readonly KubernetesObject[]> {
  return client.list(podKind, { namespace, fieldSelector: "status.phase!=Succeeded,status.phase!=Failed" });
}

export function usedSecretsOf(pod: KubernetesObject): string[] {
  return referencesOf(pod)
    .map(({ name }) => name)
    .filter((name) => typeof name === "string");
}

function referencesOf(pod: KubernetesObject): Reference[] {
  const containers = [...listAt(pod, "spec", "containers"), ...listAt(pod, "spec", "initContainers")];
  return [
    ...containers.flatMap(variableReferencesOf),
    ...listAt(pod, "spec", "volumes").flatMap(volumeReferencesOf),
  ];
}

function variableReferencesOf(container: unknown): Reference[] {
  const selectors = listAt(container, "env").map((variable) =>
    fieldAt(variable, "valueFrom", "secretKeyRef"),
  );
  return [
    ...listAt(container, "envFrom").map((source) => ({
      name: fieldAt(source, "secretRef", "name"),
      keys: [],
    })),
    ...selectors.map((selector) => ({ name: fieldAt(selector, "name"), keys: [fieldAt(selector, "key")] })),
  ];
}

function volumeReferencesOf(volume: unknown): Reference[] {
  const referenceOf = (source: unknown, nameField: string) => ({
    name: fieldAt(source, "secret", nameField),
    keys: listAt(source, "secret", "items").map((item) => fieldAt(item, "key")),
  });
  const projected = listAt(volume, "projected", "sources").map((source) => referenceOf(source, "name"));
  return [referenceOf(volume, "secretName"), ...projected];
}

/** @param otherKeys The data keys whose readers do not count. */
export function userOf(
  pod: KubernetesObject,
  secretName: string,
  otherKeys: readonly string[] = [],
): Omit<SecretUser, "namespace" | "workload"> {
  const isOurs = readsFrom(secretName, otherKeys);
  const { metadata, status } = pod;
  const { name, annotations = {}, labels = {}, deletionTimestamp } = metadata;
  const nameOf = (named: unknown) => fieldAt(named, "name");
  const volumes = listAt(pod, "spec", "volumes")
    .filter((one) => volumeReferencesOf(one).some(isOurs))
    .map(nameOf);
  const readsSecret = (container: unknown) =>
    variableReferencesOf(container).some(isOurs) ||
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
