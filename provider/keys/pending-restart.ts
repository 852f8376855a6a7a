/*
 * Waits until the workloads that `restartWorkloads` has restarted are available again. The write that changes a Secret's
 * data also marks the Secret with two annotations, which stay until that wait has succeeded. If the update fails or is
 * killed, a later call or run finds the mark and continues the restart (DATA-016).
 */
import { setTimeout as pause } from "node:timers/promises";
import { Progress, wholeSeconds } from "../driver/progress";
import type { KubernetesClient } from "../kubernetes/client";
import { RejectedError } from "../kubernetes/kubernetes-error";
import { describe, pathOf, secretKind, type KubernetesObject } from "../kubernetes/object";
import { replicasOf, rollingKinds } from "../kubernetes/workloads";
import type { AccessRecord, WorkloadSecret } from "../run/access-records";
import type { RunContext } from "../run/context";
import { CosiError, withCode } from "../util/errors";
import { restartOldPods, workloadName, type SecretChange, type SecretReference } from "./restart";
import { isRunning, type SecretUser } from "./secret-users";
import { limitsOf, waitVariable } from "./situation";
import type { RotationSchedule } from "./waiting-key";

/** Marks a Secret whose workloads have yet to restart. Its value is the time of the write that changed the data. */
const pendingAnnotation = "pulumi-cosi/restart-pending";
/** The replicas that each workload had available before that write, such as `Deployment/web=2,StatefulSet/db=3`. */
const availableAnnotation = "pulumi-cosi/available-before";

const pollMs = 1000;
/** An operator may revert our restart. So every restart is watched for at least this long, and repeated if necessary. */
const operatorDelayMs = 2000;

export interface PendingRestart extends SecretChange {
  /** The available replicas before the write, by `<kind>/<name>`. */
  readonly availableBefore: ReadonlyMap<string, number>;
}

type RestartTiming = Pick<SecretChange, "precedesWorkloads">;

export interface RestartWait {
  readonly rotation: RotationSchedule | undefined;
  readonly startedAt: number;
}

/**
 * The annotations that mark a Secret. If an earlier restart has left a workload down, the count from before that restart
 * is kept, so that the wait does not accept the broken workload as recovered.
 */
export function restartMark(
  found: KubernetesObject | undefined,
  users: readonly SecretUser[],
): Record<string, string> {
  const counts = availableBefore(found);
  for (const { workload } of users) {
    const kind = rollingKinds.find((known) => known.kind === workload.kind);
    if (kind === undefined || workload.object === undefined || workload.obstacle !== undefined) continue;
    const key = `${workload.kind}/${workload.name}`;
    counts.set(key, Math.max(counts.get(key) ?? 0, replicasOf(kind, workload.object).available));
  }
  return {
    [pendingAnnotation]: new Date().toISOString(),
    [availableAnnotation]: [...counts].map((entry) => entry.join("=")).join(","),
  };
}

export function isMarked({ metadata }: KubernetesObject): boolean {
  return metadata.annotations?.[pendingAnnotation] !== undefined;
}

export async function removeMark(client: KubernetesClient, secret: SecretReference): Promise<void> {
  // A patch that only removes fields does not advance the time in `managedFields`. That matters, because the time tells
  // the Pods with the old data from those with the new data.
  const annotations = { [pendingAnnotation]: null, [availableAnnotation]: null };
  await client.patch(secretKind, secret, { metadata: { annotations } });
}

function availableBefore(secret: KubernetesObject | undefined): Map<string, number> {
  const entries = (secret?.metadata.annotations?.[availableAnnotation] ?? "").matchAll(/([^,=]+)=(\d+)/g);
  return new Map([...entries].map(([, key = "", count]) => [key, Number(count)]));
}

export async function readPendingRestart(
  client: KubernetesClient,
  secret: SecretReference,
  { precedesWorkloads }: RestartTiming,
): Promise<PendingRestart | undefined> {
  const live = await client.getWithWriteTime(secretKind, secret, "data");
  if (live === undefined || !isMarked(live.object)) return undefined;
  const requestedAt = Date.parse(live.object.metadata.annotations?.[pendingAnnotation] ?? "");
  const writtenAt = live.writtenAt ?? requestedAt;
  return {
    client,
    secret,
    requestedAt,
    writtenAt,
    precedesWorkloads,
    availableBefore: availableBefore(live.object),
  };
}

/** The pending restart of the Secret that the program declares for an access. */
export async function pendingRestartOf(
  ctx: RunContext,
  secret: WorkloadSecret | undefined,
  timing: RestartTiming,
): Promise<PendingRestart | undefined> {
  if (secret?.restartWorkloads !== true) return undefined;
  return readPendingRestart(await ctx.clusters.connect(secret.kubernetes ?? {}), secret, timing);
}

/**
 * Runs the delete of an access's state entry, and then completes the restart of its workloads. Pulumi deletes a replaced
 * entry only after it has written all Secrets and updated all workloads. So a workload restarts once for all its Secrets,
 * and the wait cannot hold back an update of the workload that would fix it.
 */
export async function completingRestart(
  ctx: RunContext,
  record: AccessRecord,
  remove: () => Promise<void>,
): Promise<void> {
  const startedAt = Date.now();
  ctx.restarts.deleted.add(record);
  await remove();
  const { current, secret } = record;
  const restart = current && (await pendingRestartOf(ctx, secret, { precedesWorkloads: false }));
  if (restart === undefined) return;
  await awaitRestart(ctx, restart, { rotation: current?.rotation, startedAt });
  await removeMark(restart.client, restart.secret);
}

/**
 * Restarts the workloads, and waits until each is as available as before.
 *
 * @param wait If it is absent or its time limit is 0, this only watches briefly whether an operator reverts the restart.
 * @throws RejectedError if a workload is not available at the time limit.
 */
export async function awaitRestart(
  ctx: RunContext,
  restart: PendingRestart,
  wait?: RestartWait,
): Promise<void> {
  const start = Date.now();
  const mayWait = (elapsed: number) =>
    wait !== undefined && limitsOf(wait.rotation, elapsed, process.env[waitVariable]).mayWait;
  const progress = new Progress(ctx.log);
  for (let isFirst = true; ; isFirst = false) {
    if (!isFirst) await pause(pollMs);
    const hasTime = mayWait(Date.now() - (wait?.startedAt ?? start));
    let unavailable: string[];
    try {
      const { moving, restartedAt } = await restartOldPods(ctx, restart);
      unavailable = mayWait(0) ? await unavailableWorkloads(restart, moving) : [];
      if (unavailable.length === 0 && Date.now() >= restartedAt + operatorDelayMs) return;
    } catch (error) {
      if (!(hasTime && isOutage(error))) throw error;
      progress.report(Date.now() - start, `Waiting for the API server (${wholeSeconds(Date.now() - start)})`);
      continue;
    }
    if (unavailable.length === 0) continue;
    const workloads = unavailable.join(", ");
    if (!hasTime) {
      throw new RejectedError(
        "WorkloadUnavailable",
        `${workloads} did not become available after the restart for ${describe(secretKind, restart.secret)}. ` +
          `Fix the workload, then run \`pulumi up\` again. If its rollout is only slow, ` +
          `raise rotation.waitSeconds. To continue without it, run \`pulumi up\` with ${waitVariable}=0.`,
      );
    }
    const elapsed = Date.now() - start;
    progress.report(elapsed, `${workloads}: waiting for the restarted Pods (${wholeSeconds(elapsed)})`);
  }
}

/** Warns that this run has restarted workloads without waiting for them to become available. */
export function warnOfUncheckedRestart(ctx: RunContext, restart: PendingRestart): void {
  const { client, secret } = restart;
  const restarted = [...restart.availableBefore.keys()]
    .map((key) => key.replace("/", ` ${secret.namespace}/`))
    .filter((workload) => ctx.restarts.attempts.has(`${client.server} ${workload}`));
  if (restarted.length === 0) return;
  const text =
    `${restarted.join(", ")}: the update does not wait for this restart, because a later step may update the ` +
    "workload. Check it with `kubectl rollout status`.";
  ctx.log.warn("Secret", pathOf(secret), withCode("RestartUnchecked", text));
}

export function isOutage(error: unknown): error is CosiError {
  return error instanceof CosiError && error.errorCode === "KubernetesUnavailable";
}

async function unavailableWorkloads(
  { client, secret: { namespace }, availableBefore: counts }: PendingRestart,
  moving: readonly SecretUser[],
): Promise<string[]> {
  // Just after an operator has reverted a restart, the workload's status looks complete. So a workload also counts as
  // unfinished while one of its old Pods is running.
  const unfinished = moving
    .filter((pod) => isRunning(pod) && pod.terminatesAt === undefined)
    .map(workloadName);
  const unavailable: string[] = [];
  for (const [key, before] of counts) {
    const [kindName, name = ""] = key.split("/");
    const kind = rollingKinds.find((known) => known.kind === kindName);
    const object = kind && (await client.get(kind, { namespace, name }));
    if (kind === undefined || object === undefined || object.metadata.deletionTimestamp !== undefined)
      continue;
    const { wanted, rolledOut } = replicasOf(kind, object);
    const expected = Math.min(before, wanted);
    const workload = describe(kind, object.metadata);
    if (expected > 0 && (rolledOut < expected || unfinished.includes(workload)))
      unavailable.push(`${workload} (${rolledOut}/${expected})`);
  }
  return unavailable;
}
