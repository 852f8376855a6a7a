// Finds the workload that controls a Pod, and whether it is replacing that Pod.
import type { KubernetesClient } from "./client";
import { fieldAt, stringAt } from "./fields";
import { KubernetesError } from "./kubernetes-error";
import { deploymentKind, podKind, type KubernetesKind, type KubernetesObject } from "./object";

const appsKind = (kind: string) => ({ apiVersion: "apps/v1", kind, plural: `${kind.toLowerCase()}s` });

export const replicaSetKind: KubernetesKind = appsKind("ReplicaSet");

/** The kinds that replace their Pods when the Pod template changes. */
export const rollingKinds: readonly KubernetesKind[] = [
  deploymentKind,
  appsKind("StatefulSet"),
  appsKind("DaemonSet"),
];

/** The controller of a Pod, or the Pod itself if it has none. */
export interface Workload {
  readonly kind: string;
  readonly name: string;
  /** Only for one of {@link rollingKinds} that the user may read. */
  readonly object?: KubernetesObject | undefined;
  /** Why a change of the Pod template would not replace the Pod. */
  readonly obstacle?: "no controller" | "Job" | "paused" | "OnDelete" | "partition" | undefined;
  /** A rollout or the deletion of the workload is about to terminate the Pod. */
  readonly isReplacingPod: boolean;
}

const revisionAnnotation = "deployment.kubernetes.io/revision";
const revisionLabels = ["pod-template-hash", "rollouts-pod-template-hash", "controller-revision-hash"];

/**
 * Returns a function that finds the workload of a Pod. It reads each object once.
 *
 * @param pods All Pods of the namespace. They show the rollout of a workload that cannot be read.
 */
export function workloadReader(
  client: KubernetesClient,
  namespace: string,
  pods: readonly KubernetesObject[],
): (pod: KubernetesObject) => Promise<Workload> {
  const reads = new Map<string, Promise<KubernetesObject | "unreadable" | undefined>>();
  const read = (owner: { apiVersion: string; kind: string; name: string }) => {
    const kind = [replicaSetKind, ...rollingKinds].find(
      (known) => known.kind === owner.kind && known.apiVersion === owner.apiVersion,
    );
    if (kind === undefined) return Promise.resolve("unreadable" as const);
    const key = `${owner.kind}/${owner.name}`;
    return reads.getOrInsertComputed(key, () =>
      client.get(kind, { namespace, name: owner.name }).catch((error: unknown) => {
        if (error instanceof KubernetesError && error.forbidden) return "unreadable" as const;
        throw error;
      }),
    );
  };

  /** A user may have rights for Deployments and none for ReplicaSets, which are named after their Deployment and revision. */
  const deploymentByName = async (
    pod: KubernetesObject,
    replicaSet: string,
  ): Promise<Workload | undefined> => {
    const suffix = `-${pod.metadata.labels?.["pod-template-hash"] ?? "?"}`;
    if (!replicaSet.endsWith(suffix)) return undefined;
    const [{ kind }, name] = [deploymentKind, replicaSet.slice(0, -suffix.length)];
    const object = await read({ ...deploymentKind, name });
    if (typeof object !== "object") return undefined;
    const obstacle = obstacleOf(object, pod);
    return {
      kind,
      name,
      object,
      obstacle,
      isReplacingPod: obstacle === undefined && hasNewerSibling(pod, pods),
    };
  };

  return async (pod) => {
    const owner = controllerOf(pod);
    if (owner === undefined)
      return { kind: "Pod", name: pod.metadata.name, obstacle: "no controller", isReplacingPod: false };
    if (owner.kind === "Job")
      return { kind: "Job", name: owner.name, obstacle: "Job", isReplacingPod: false };
    const parent = await read(owner);
    const replicaSet = owner.kind === replicaSetKind.kind && typeof parent === "object" ? parent : undefined;
    const top = (replicaSet && controllerOf(replicaSet)) ?? owner;
    const { kind, name } = top;
    const object = await read(top);
    if (object === "unreadable") {
      const deployment = kind === replicaSetKind.kind ? await deploymentByName(pod, name) : undefined;
      return deployment ?? { kind, name, isReplacingPod: hasNewerSibling(pod, pods) };
    }
    if (object === undefined || object.metadata.deletionTimestamp !== undefined)
      return { kind, name, isReplacingPod: true };
    if (object === replicaSet) return { kind, name, obstacle: "no controller", isReplacingPod: false };
    const obstacle = obstacleOf(object, pod);
    const isReplacingPod =
      obstacle === undefined &&
      isOutdated(object, replicaSet, pod) &&
      !(await hasOutlivedRollout(client, namespace, object, pod));
    return { kind, name, object, obstacle, isReplacingPod };
  };
}

/** Reads one of {@link rollingKinds}, unless it is deleted. @param workload As `<kind>/<name>`. */
export async function readWorkload(client: KubernetesClient, namespace: string, workload: string) {
  const [kindName, name = ""] = workload.split("/");
  const kind = rollingKinds.find((known) => known.kind === kindName);
  const object = kind && (await client.get(kind, { namespace, name }));
  return kind && object && object.metadata.deletionTimestamp === undefined ? { kind, object } : undefined;
}

/** The replicas of one of {@link rollingKinds}, as its status counts them. */
export interface Replicas {
  readonly wanted: number;
  readonly available: number;
  /** The available ones, without those that its rollout has yet to replace. */
  readonly rolledOut: number;
}

export function replicasOf({ kind }: KubernetesKind, { metadata, spec, status }: KubernetesObject): Replicas {
  const count = (object: unknown, ...path: string[]) => Number(fieldAt(object, ...path) ?? 0);
  const [wanted, available, updated] =
    kind === "DaemonSet"
      ? [
          count(status, "desiredNumberScheduled"),
          count(status, "numberAvailable"),
          count(status, "updatedNumberScheduled"),
        ]
      : [count(spec, "replicas"), count(status, "availableReplicas"), count(status, "updatedReplicas")];
  if (count(status, "observedGeneration") < count(metadata, "generation"))
    return { wanted, available, rolledOut: 0 };
  // A Deployment runs old and new Pods side by side. The other kinds replace each Pod in its place.
  const rolledOut =
    kind === deploymentKind.kind
      ? Math.max(0, available - (count(status, "replicas") - updated))
      : Math.min(available, updated + count(spec, "updateStrategy", "rollingUpdate", "partition"));
  return { wanted, available, rolledOut };
}

/** True if the update strategy of one of {@link rollingKinds} lets a restart stop all its Pods before a new one is ready. */
export function stopsForRestart({ kind, object }: Pick<Workload, "kind" | "object">): boolean {
  if (object === undefined) return false;
  const strategy = fieldAt(object, "spec", kind === deploymentKind.kind ? "strategy" : "updateStrategy");
  if (stringAt(strategy, "type") === "Recreate") return true;
  const path = kind === "DaemonSet" ? ["status", "desiredNumberScheduled"] : ["spec", "replicas"];
  const wanted = Number(fieldAt(object, ...path) ?? 1);
  const limit = (name: string, fallback: number | string, round: (count: number) => number) => {
    const value = fieldAt(strategy, "rollingUpdate", name) ?? fallback;
    return typeof value === "string" ? round((Number.parseInt(value, 10) * wanted) / 100) : Number(value);
  };
  const isDeployment = kind === deploymentKind.kind;
  const surge = limit("maxSurge", isDeployment ? "25%" : 0, Math.ceil);
  const unavailable = limit(
    "maxUnavailable",
    isDeployment ? "25%" : 1,
    isDeployment ? Math.floor : Math.ceil,
  );
  // If both limits come to 0, the controllers replace one Pod at a time.
  return Math.max(unavailable, surge === 0 ? 1 : 0) >= wanted;
}

function controllerOf({ metadata: { ownerReferences = [] } }: KubernetesObject) {
  return ownerReferences.find(({ controller }) => controller === true) ?? ownerReferences[0];
}

function obstacleOf({ spec }: KubernetesObject, pod: KubernetesObject): Workload["obstacle"] {
  if (fieldAt(spec, "paused") === true) return "paused";
  if (stringAt(spec, "updateStrategy", "type") === "OnDelete") return "OnDelete";
  const ordinal =
    Number(pod.metadata.name.split("-").at(-1)) - Number(fieldAt(spec, "ordinals", "start") ?? 0);
  const partition = Number(fieldAt(spec, "updateStrategy", "rollingUpdate", "partition"));
  return ordinal < partition ? "partition" : undefined;
}

/** Compares revisions, because the counts in the status can be newer than the list of Pods. */
function isOutdated(
  { metadata, spec, status }: KubernetesObject,
  replicaSet: KubernetesObject | undefined,
  { metadata: { labels = {} } }: KubernetesObject,
): boolean {
  if (fieldAt(spec, "replicas") === 0) return true;
  if (Number(fieldAt(status, "observedGeneration")) < Number(fieldAt(metadata, "generation"))) return true;
  const { annotations = {} } = metadata;
  if (replicaSet !== undefined)
    return replicaSet.metadata.annotations?.[revisionAnnotation] !== annotations[revisionAnnotation];
  const revision = stringAt(status, "updateRevision");
  return revision === null
    ? labels["pod-template-generation"] !== annotations["deprecated.daemonset.template.generation"]
    : labels["controller-revision-hash"] !== revision;
}

/**
 * A rollback raises a DaemonSet's template generation, but leaves the Pods that the failed rollout never reached. So a
 * Pod that still runs after the status has counted every node as updated is current, whatever its generation.
 */
async function hasOutlivedRollout(
  client: KubernetesClient,
  namespace: string,
  { metadata, status }: KubernetesObject,
  { metadata: { name, uid } }: KubernetesObject,
): Promise<boolean> {
  const desired = fieldAt(status, "desiredNumberScheduled");
  const isObserved = fieldAt(status, "observedGeneration") === fieldAt(metadata, "generation");
  if (desired === undefined || !isObserved || fieldAt(status, "updatedNumberScheduled") !== desired)
    return false;
  const pods = await client.list(podKind, { namespace, fieldSelector: `metadata.name=${name}` });
  return pods.some((pod) => pod.metadata.uid === uid && pod.metadata.deletionTimestamp === undefined);
}

function hasNewerSibling(pod: KubernetesObject, pods: readonly KubernetesObject[]): boolean {
  const describePod = (one: KubernetesObject) => {
    const revision = revisionLabels.map((label) => one.metadata.labels?.[label]).find(Boolean) ?? "";
    // A ReplicaSet is named after its workload and revision.
    const workload = controllerOf(one)?.name.replace(revision, "");
    return { revision, workload, createdAt: stringAt(one.metadata, "creationTimestamp") ?? "" };
  };
  const own = describePod(pod);
  return pods
    .map(describePod)
    .some(
      ({ workload, revision, createdAt }) =>
        workload === own.workload && revision !== own.revision && createdAt > own.createdAt,
    );
}
