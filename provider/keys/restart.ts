// Restarts the workloads that use a Secret, as `kubectl rollout restart` does. It never deletes a Pod.
import { setTimeout as pause } from "node:timers/promises";
import { CosiError, withCode } from "../util/errors";
import type { Logger } from "../util/logger";
import type { KubernetesClient } from "../kubernetes/client";
import { stringAt } from "../kubernetes/fields";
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
import { listSecretUsers } from "./secret-users";
import { replicaSetKind, rollingKinds } from "../kubernetes/workloads";

interface SecretReference {
  readonly namespace: string;
  readonly name: string;
}

/** Pulumi and Helm leave it alone under our field manager, and some operators preserve only this key. */
const restartedAt = "kubectl.kubernetes.io/restartedAt";
/** The time that an operator gets to revert the annotation. */
const operatorDelayMs = 2000;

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
  // The server authorizes a request before it looks for the object, so a request for an absent one tests the right.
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
 * Starts the rollouts, and names the workloads that have none. The revoke of the old key waits for them.
 *
 * @param time The annotation's value. A repeated call with the same time restarts no workload twice.
 */
export async function restartSecretUsers(
  log: Logger,
  client: KubernetesClient,
  secret: SecretReference,
  time: string,
): Promise<void> {
  const { rolling, blocked } = await findWorkloads(client, secret);
  const owned = new Map<string, RollingWorkload>();
  for (const [name, workload] of rolling) {
    if (lastRestart(workload.object) === time) continue;
    await restart(client, secret, workload, time);
    log.info(`Restarting ${name}, because ${describe(secretKind, secret)} changed.`);
    if (workload.object.metadata.ownerReferences !== undefined) owned.set(name, workload);
  }
  if (owned.size > 0) await pause(operatorDelayMs);
  for (const [name, { kind, object }] of owned) {
    // The restart for another Secret may have set a third value, so only the former value or none shows a revert.
    const current = await client.get(kind, object.metadata);
    if (current && [null, lastRestart(object)].includes(lastRestart(current)))
      blocked.add(`${name} (reverted by its operator)`);
  }
  if (blocked.size === 0) return;
  const text = `restartWorkloads cannot restart ${[...blocked].join(", ")}. Replace their Pods to give them the new data.`;
  log.warn("Secret", pathOf(secret), withCode("NotRestarted", text));
}

interface RollingWorkload {
  readonly kind: KubernetesKind;
  readonly object: KubernetesObject;
}

async function findWorkloads(client: KubernetesClient, secret: SecretReference) {
  const rolling = new Map<string, RollingWorkload>();
  const blocked = new Set<string>();
  for (const { workload, terminatesAt, annotations } of await listSecretUsers(client, secret)) {
    if (terminatesAt !== undefined) continue;
    const { object, obstacle, isReplacingPod } = workload;
    const name = `${workload.kind} ${secret.namespace}/${workload.name}`;
    const kind = rollingKinds.find((known) => known.kind === workload.kind);
    if (obstacle !== undefined) blocked.add(obstacle === "Job" ? name : `${name} (${obstacle})`);
    // A workload with `podAnnotations` is rolled out by the program, so it needs no restart.
    else if (checksumAnnotation(secret.name) in annotations) continue;
    else if (kind !== undefined && object !== undefined) rolling.set(name, { kind, object });
    else if (!isReplacingPod) blocked.add(`${name} (unsupported kind)`);
  }
  return { rolling, blocked };
}

async function restart(
  client: KubernetesClient,
  secret: SecretReference,
  { kind, object: { metadata } }: RollingWorkload,
  time: string,
): Promise<void> {
  try {
    await client.patch(kind, metadata, {
      spec: { template: { metadata: { annotations: { [restartedAt]: time } } } },
    });
  } catch (error) {
    if (!(error instanceof KubernetesError)) throw error;
    if (error.notFound) return;
    throw new CosiError(
      "RestartFailed",
      `${describe(secretKind, secret)} is updated, but ${describe(kind, metadata)} was not restarted. ${error.detail} ` +
        "To restart the workloads yourself, remove restartWorkloads.",
      { cause: error },
    );
  }
}

function lastRestart({ spec }: KubernetesObject): string | null {
  return stringAt(spec, "template", "metadata", "annotations", restartedAt);
}
