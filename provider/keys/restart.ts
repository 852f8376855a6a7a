// Restarts the workloads whose Pods are older than their Secret, as `kubectl rollout restart` does. It never deletes a Pod.
import type { KubernetesClient } from "../kubernetes/client";
import { fieldAt, stringAt } from "../kubernetes/fields";
import { KubernetesError, RejectedError } from "../kubernetes/kubernetes-error";
import { checksumAnnotation } from "../kubernetes/names";
import {
  describe,
  pathOf,
  podKind,
  secretKind,
  type KubernetesKind,
  type KubernetesObject,
} from "../kubernetes/object";
import { replicaSetKind, rollingKinds } from "../kubernetes/workloads";
import type { RunContext } from "../run/context";
import type { RestartAttempts } from "../run/restarts";
import { CosiError, withCode } from "../util/errors";
import { listSecretUsers, type SecretUser } from "./secret-users";

export interface SecretReference {
  readonly namespace: string;
  readonly name: string;
}

/** A write that changed the data of a Secret. Times are in milliseconds since the epoch. */
export interface SecretChange {
  readonly client: KubernetesClient;
  readonly secret: SecretReference;
  /** The time just before the write, on the clock of the machine that runs Pulumi. */
  readonly requestedAt: number;
  /** The time of the write on the API server's clock, in whole seconds. */
  readonly writtenAt: number;
  /** Pulumi has yet to update the workloads, so those with `podAnnotations` need no restart. */
  readonly precedesWorkloads: boolean;
}

/**
 * The annotation that `kubectl rollout restart` sets. Pulumi and Helm leave it alone because our field manager owns it, and
 * some operators keep this annotation while they revert any other.
 */
const restartAnnotation = "kubectl.kubernetes.io/restartedAt";
/** The fallback if Argo CD or Flux reverts the restart annotation. Both keep a label that is not in Git. */
const restartLabel = "pulumi-cosi/restarted-at";

/** Checks the rights to find and restart any workload of the Secret's namespace. It changes nothing. */
export async function requireRestartRights(client: KubernetesClient, secret: SecretReference): Promise<void> {
  const { namespace } = secret;
  const missing = await client.once(`restart rights ${namespace}`, () => missingRights(client, namespace));
  if (missing.length === 0) return;
  throw new RejectedError(
    "RestartFailed",
    `restartWorkloads of ${describe(secretKind, secret)} needs rights that you lack in the namespace: ` +
      `${missing.join(", ")}. Grant them, or remove restartWorkloads.`,
  );
}

async function missingRights(client: KubernetesClient, namespace: string): Promise<string[]> {
  // The server authorizes a request before it looks for the object, so a request for an object that does not exist
  // tests the right and changes nothing.
  const absent = { namespace, name: "pulumi-cosi-rights-check" };
  const denied = (right: string, request: Promise<unknown>) =>
    request.then(
      () => [],
      (error: unknown) => {
        if (!(error instanceof KubernetesError && (error.forbidden || error.notFound))) throw error;
        return error.forbidden ? [right] : [];
      },
    );
  const results = await Promise.all([
    denied("list pods", client.list(podKind, { namespace, limit: 1 })),
    ...[replicaSetKind, ...rollingKinds].map((kind) =>
      denied(`get ${kind.plural}.apps`, client.get(kind, absent)),
    ),
    ...rollingKinds.map((kind) =>
      denied(`patch ${kind.plural}.apps`, client.patch(kind, absent, {}, { dryRun: true })),
    ),
  ]);
  return results.flat();
}

/**
 * Restarts each workload that has Pods from before the change, and warns of the workloads that cannot be restarted. The
 * caller polls this function: it leaves a running rollout alone, whoever started it, and repeats a restart that was reverted.
 *
 * @returns The old Pods that a rollout is replacing, and the time of the latest restart of their workloads.
 * @throws CosiError `RestartFailed` if the API server did not accept a restart. The other workloads are restarted first.
 */
export async function restartOldPods(
  ctx: RunContext,
  change: SecretChange,
): Promise<{ moving: SecretUser[]; restartedAt: number }> {
  const { client, secret } = change;
  const { attempts } = ctx.restarts;
  const moving: SecretUser[] = [];
  const blocked: string[] = [];
  const failures = new Map<string, KubernetesError>();
  let restartedAt = 0;
  for (const pod of await listSecretUsers(client, secret)) {
    if (!predates(pod, change) || failures.has(workloadName(pod))) continue;
    const id = `${client.server} ${workloadName(pod)}`;
    try {
      const obstacle = pod.terminatesAt === undefined ? await restartFor(ctx, change, pod, id) : undefined;
      if (obstacle === undefined) moving.push(pod);
      else blocked.push(obstacle === "Job" ? workloadName(pod) : `${workloadName(pod)} (${obstacle})`);
    } catch (error) {
      if (!(error instanceof KubernetesError)) throw error;
      failures.set(workloadName(pod), error);
    }
    restartedAt = Math.max(restartedAt, attempts.get(id)?.at ?? 0);
  }
  warnOfBlocked(ctx, secret, blocked);
  if (failures.size === 0) return { moving, restartedAt };
  const reasons = [...failures].map(([workload, { detail }]) => `${workload} was not restarted. ${detail}`);
  throw new CosiError(
    "RestartFailed",
    `${describe(secretKind, secret)} is updated, but ${reasons.join(" ")} To restart the workloads yourself, ` +
      "remove restartWorkloads.",
    { cause: [...failures.values()][0] },
  );
}

export function isFailedRestart(error: unknown): error is CosiError {
  return error instanceof CosiError && error.errorCode === "RestartFailed";
}

export function workloadName({ namespace, workload }: SecretUser): string {
  return `${workload.kind} ${namespace}/${workload.name}`;
}

function predates(pod: SecretUser, { secret, requestedAt, writtenAt }: SecretChange): boolean {
  const { createdAt, annotations, labels } = pod;
  if (createdAt !== writtenAt) return createdAt < writtenAt;
  // Times have whole seconds, so a Pod that was created in the second of the write may be older or newer than the write.
  // It counts as newer if it has our restart's mark or `podAnnotations`, because the rollout then created it.
  const restarts = [Date.parse(annotations[restartAnnotation] ?? ""), Number(labels[restartLabel])];
  return !restarts.some((time) => time >= requestedAt) && !(checksumAnnotation(secret.name) in annotations);
}

/** Restarts the Pod's workload unless a rollout is under way. @returns Why the workload cannot be restarted, if so. */
async function restartFor(
  ctx: RunContext,
  change: SecretChange,
  pod: SecretUser,
  id: string,
): Promise<string | undefined> {
  const { object, obstacle, isReplacingPod } = pod.workload;
  if (obstacle !== undefined || isReplacingPod) return obstacle;
  if (change.precedesWorkloads && checksumAnnotation(change.secret.name) in pod.annotations) return undefined;
  const kind = rollingKinds.find((known) => known.kind === pod.workload.kind);
  if (kind === undefined || object === undefined) return "unsupported kind";

  const earlier = ctx.restarts.attempts.get(id);
  // This copy of the workload was read before our last restart reached it.
  if (generationOf(object) < (earlier?.generation ?? 0)) return undefined;
  const annotation = stringAt(object, "spec", "template", "metadata", "annotations", restartAnnotation);
  const label = stringAt(object, "spec", "template", "metadata", "labels", restartLabel);
  // If the template has a newer restart than the Pod, a rollout is under way. The status of a `Recreate` Deployment does
  // not show that, because it gets its new revision only after the old Pods have exited.
  if (
    annotation !== stringAt(pod.annotations, restartAnnotation) ||
    label !== stringAt(pod.labels, restartLabel)
  )
    return undefined;
  if (earlier?.label !== undefined && earlier.label !== label) return "the restart was reverted";

  const isReverted = earlier !== undefined && earlier.annotation !== annotation;
  await restartWorkload(ctx, change, { kind, object, id }, { isReverted });
  ctx.log.info(
    isReverted
      ? `Restarting ${workloadName(pod)} with a label, because the annotation was reverted.`
      : `Restarting ${workloadName(pod)}, because ${describe(secretKind, change.secret)} changed.`,
  );
  return undefined;
}

/** Patches the workload's Pod template, and records the attempt for the rest of the run. */
async function restartWorkload(
  ctx: RunContext,
  change: SecretChange,
  { kind, object, id }: { kind: KubernetesKind; object: KubernetesObject; id: string },
  { isReverted }: { isReverted: boolean },
): Promise<void> {
  const { attempts } = ctx.restarts;
  const earlier = attempts.get(id);
  const at = Date.now();
  const values = isReverted ? { ...earlier, label: String(at) } : { annotation: new Date(at).toISOString() };
  // The calls for other Secrets run concurrently. Recording the attempt before the first `await` keeps them from restarting
  // the same workload again.
  attempts.set(id, { ...values, at, generation: Infinity });
  try {
    const patched = await patchTemplate(change, kind, object, values);
    attempts.set(id, { ...values, at, generation: generationOf(patched) });
  } catch (error) {
    if (earlier === undefined) attempts.delete(id);
    else attempts.set(id, earlier);
    throw error;
  }
}

async function patchTemplate(
  { client }: SecretChange,
  kind: KubernetesKind,
  workload: KubernetesObject,
  { annotation, label }: Pick<RestartAttempts, "annotation" | "label">,
): Promise<KubernetesObject> {
  const metadata =
    label === undefined
      ? { annotations: { [restartAnnotation]: annotation } }
      : { labels: { [restartLabel]: label } };
  try {
    return await client.patch(kind, workload.metadata, { spec: { template: { metadata } } });
  } catch (error) {
    if (error instanceof KubernetesError && error.notFound) return workload;
    throw error;
  }
}

function generationOf({ metadata }: KubernetesObject): number {
  return Number(fieldAt(metadata, "generation"));
}

function warnOfBlocked(ctx: RunContext, secret: SecretReference, workloads: readonly string[]): void {
  const { reported } = ctx.restarts;
  const unreported = [...new Set(workloads)].filter((name) => !reported.has(`${name} ${secret.name}`));
  if (unreported.length === 0) return;
  for (const name of unreported) reported.add(`${name} ${secret.name}`);
  const text = `restartWorkloads cannot restart ${unreported.join(", ")}. Replace their Pods to give them the new data.`;
  ctx.log.warn("Secret", pathOf(secret), withCode("NotRestarted", text));
}
