// Pure rules for what the Secret and the Pods say about a key. Times are in milliseconds since the epoch.
import { stringAt } from "../kubernetes/fields";
import { KubernetesError } from "../kubernetes/kubernetes-error";
import { checksumAnnotation, leftBehindAnnotation, writtenAtAnnotation } from "../kubernetes/names";
import type { KubernetesObject } from "../kubernetes/object";
import { isOwnedByUid, resourceAnnotation } from "../kubernetes/ownership";
import { rollingKinds } from "../kubernetes/workloads";
import type { WorkloadSecret } from "../run/access-records";
import type { CosiError } from "../util/errors";
import { belowStack } from "../util/type-token";
import type { Holders, RevokeFacts } from "./decision";
import { isRunning, type SecretUser } from "./secret-users";
import { storedOverwriteOf, type Entry, type Situation } from "./situation";
import type { WaitingKey } from "./waiting-key";

/** The kubelet updates a mounted Secret within about 90 seconds. */
const catchUpMs = 120_000;
/** A Pod that is still listed this long after its grace period is held by a finalizer or an unreachable node. */
const overdueMs = 30_000;
/** The time that the kubelet may take to report a start. */
const statusLagMs = 5000;
/** The most that S3 signatures tolerate. */
const clockSkewMs = 900_000;

/** A Secret as the API server has it. */
export interface LiveSecret {
  readonly values: readonly string[];
  readonly writtenAt: number | undefined;
  readonly object: KubernetesObject;
}

/** The Pods that use a Secret, and when the key left it. Absent for a deleted Secret. */
export interface SecretUsage {
  readonly name: string;
  readonly overwrittenAt?: number | undefined;
  readonly pods: readonly SecretUser[];
}

/** The time since which a Secret has had a key, or the time at which a later key took its place. */
export type HeldPeriod = number | { readonly until: number };

/** True if the Secret names the account's component as its writer. */
export function isWrittenFor({ component }: Entry, { object }: LiveSecret): boolean {
  return (
    component !== undefined && object.metadata.annotations?.[resourceAnnotation] === belowStack(component)
  );
}

/** True if the Secret belongs to the account, whatever its name. */
export function isSecretOf(account: Entry, live: LiveSecret): boolean {
  return isWrittenFor(account, live) || account.credentials?.areIn(live.values) === true;
}

/** True if no component has written the Secret, and the account's key is not in it. */
export function awaitsAdoption(account: Entry | undefined, live: LiveSecret): boolean {
  const hasWriter = live.object.metadata.annotations?.[resourceAnnotation] !== undefined;
  return account !== undefined && !hasWriter && !isSecretOf(account, live);
}

/**
 * Until when Pods can have read the key from a Secret that an earlier update has left for the `current` one.
 * `undefined` if it belongs to another component now.
 */
export function formerlyHeldUntil(
  { successor }: Situation,
  former: LiveSecret | undefined,
  current: LiveSecret | undefined,
): number | undefined {
  if (former?.object.metadata.annotations?.[resourceAnnotation] !== undefined) return undefined;
  // The Pods of a deleted Secret cannot have read anything newer, and a removal only waits for Pods.
  if (former === undefined || successor === undefined) return Infinity;
  // Others keep using a released Secret, and their later Pods must not keep a key valid. A release that only removes
  // values does not advance its time, but follows the creation of the current Secret.
  return Math.max(
    former.writtenAt ?? Infinity,
    timeOf(stringAt(current?.object, "metadata", "creationTimestamp"), 0),
  );
}

/** True if the new key should be in the Secret by now but is not, as after `--target`. */
export function lacksNewKey(situation: Situation, { ownerUid }: WorkloadSecret, live?: LiveSecret): boolean {
  if (situation.successor === undefined || situation.method === "create") return false;
  if (live === undefined) return ownerUid !== undefined;
  return !hasNewerKey(situation, live) || (ownerUid !== undefined && !isOwnedByUid(live.object, ownerUid));
}

/** True if the Secret has a later key than the one in question. */
export function hasNewerKey({ method, account, key, successor }: Situation, { values }: LiveSecret): boolean {
  if (key === account.credentials?.key) {
    // Before the delete, only a later state can have written another key. A role has no values that would show it.
    const { login } = account.credentials;
    const hasLaterState = login.length > 0 && account.waitingKeys.some(({ untracked }) => untracked?.isNewer);
    return (
      (method === "delete" || hasLaterState) &&
      !account.credentials.areIn(values, successor?.credentials?.login)
    );
  }
  // The state has no credentials of a waiting key, so only those of a later account prove that it was overwritten.
  return [account.credentials, successor?.credentials].some(
    (later) => later !== undefined && (later.login.length === 0 || later.areIn(values)),
  );
}

/** Adds what earlier writes and deletes have recorded on the Secret. */
export function withSecretNotes(situation: Situation, secret: KubernetesObject | undefined): Situation {
  const { [leftBehindAnnotation]: marked, [writtenAtAnnotation]: dataChangedAt } =
    secret?.metadata.annotations ?? {};
  const newest = [situation.successor?.name, situation.replaced?.account.name];
  return { ...situation, hasLeftPods: marked !== undefined && newest.includes(marked), dataChangedAt };
}

/** The Pods that hold the key. A `create` gets a prediction: the holders that will remain after the update. */
export function holdersOf(
  situation: Situation,
  secrets: readonly SecretUsage[],
  now: number,
): Holders<SecretUser> {
  const holders: Record<keyof Holders, SecretUser[]> = { leaving: [], upcoming: [], staying: [] };
  for (const { name, overwrittenAt = Infinity, pods } of secrets) {
    const until = heldUntil(situation, overwrittenAt);
    for (const pod of pods.filter((one) => mayHold(one, situation.key, until))) {
      const group = isOverdue(pod, now) ? "staying" : groupOf(pod, situation, name, until);
      if (group !== undefined) holders[group].push(pod);
    }
    holders.leaving.push(...pods.filter((pod) => mayHaveStarted(pod, situation, overwrittenAt)));
  }
  return holders;
}

/** A Secret does not show which role it has, so it may have had a newer one until the refresh that found it. */
function heldUntil(situation: Situation, overwrittenAt: number): number {
  const { account, key } = situation;
  const isNewerRole = key.untracked?.isNewer === true && account.credentials?.login.length === 0;
  const until = Math.min(overwrittenAt, timeOf(storedOverwriteOf(situation)));
  return isNewerRole ? Math.max(until, timeOf(key.since)) : until;
}

/** True if the Pod read the Secret between the key's grant and `until`, when the key left the Secret. */
function mayHold(pod: SecretUser, key: WaitingKey, until: number): boolean {
  if (!isRunning(pod) || pod.lastReadAt < timeOf(key.grantedAt, 0) - clockSkewMs) return false;
  // Times have whole seconds, so a Pod can start in the second of the write.
  if (pod.readAt !== until) return pod.readAt < until;
  return pod.terminatesAt !== undefined || mayPredate(pod, until);
}

/** A Pod that was created in the second of a write is in doubt too, unless the write may have caused its rollout. */
function mayPredate({ createdAt, workload: { obstacle } }: SecretUser, writtenAt: number): boolean {
  return createdAt < writtenAt || (createdAt === writtenAt && obstacle !== undefined);
}

/** True if the Pod may have started just before the write, although its status does not show that yet. */
function mayHaveStarted(
  pod: SecretUser,
  { method, waitedMs = Infinity }: Situation,
  writtenAt: number,
): boolean {
  const isJustWritten = method === "delete" && Number.isFinite(writtenAt) && waitedMs < statusLagMs;
  return isJustWritten && !isRunning(pod) && mayPredate(pod, writtenAt);
}

/** What moves a Pod to the new key. `undefined` if it has that key, or in a prediction will have it. */
function groupOf(
  pod: SecretUser,
  situation: Situation,
  secretName: string,
  until: number,
): keyof Holders | undefined {
  const { workload, readAt, terminatesAt } = pod;
  const { method, account, key, successor, isDeclared, waitedMs = Infinity } = situation;
  if (terminatesAt !== undefined) return method === "create" ? undefined : "leaving";
  if (workload.obstacle !== undefined) return "staying";
  const { isAnnotated, isRestarted } = meansOfRollout(pod, situation, secretName);
  const expectsRollout = (isAnnotated || isRestarted) && situation.hasLeftPods !== true;
  // During a `create` the Secret still has the old key, and a running rollout gives it to its new Pods. So only a
  // rollout that this update starts moves the Pod.
  if (method === "create") return expectsRollout ? undefined : "staying";
  // If a rollout of ours is stuck, this update may bring the fix, so it goes on. After a `trigger` the key may have
  // leaked and the update must not succeed while it is valid, so it waits.
  const mayBeRepaired = method === "update" && key.cause !== "trigger" && (isAnnotated || isRestarted);
  if (workload.isReplacingPod) return mayBeRepaired ? "upcoming" : "leaving";
  // A write that keeps the key, such as a new label, advances the Secret's time, and the Pods of a finished rollout
  // then look old. So a Pod that started after both the replacement and the last change of the data has the new key.
  const replacedAt = key === account.credentials?.key ? successor?.credentials?.key.grantedAt : key.since;
  const isNewer = readAt > Math.max(timeOf(replacedAt), timeOf(situation.dataChangedAt, 0));
  if (isAnnotated && successor !== undefined && Number.isFinite(until) && isNewer) return undefined;
  if (!expectsRollout) return "staying";
  // Once an update has finished, the annotations that it has not changed are those of another stack or of a copy.
  if (method === "update") return situation.isUnfinished === true ? "upcoming" : "staying";
  // If an access is deleted before its replacement, its workloads roll out only after the new grant.
  if (!isAnnotated || (successor === undefined && isDeclared === true)) return "staying";
  // Pulumi has updated its workloads by now, but an operator may still have to pass the annotations on.
  return waitedMs < catchUpMs ? "leaving" : "staying";
}

/** Whether the Pod has `podAnnotations`, and whether `restartWorkloads` covers it. */
function meansOfRollout({ annotations, workload }: SecretUser, situation: Situation, secretName: string) {
  const { account, key, declaredSecret } = situation;
  const checksums = [key, ...account.waitingKeys, account.credentials?.key].map((one) => one?.checksum);
  return {
    isAnnotated:
      checksumAnnotation(secretName) in annotations ||
      Object.values(annotations).some((value) => checksums.includes(value)),
    isRestarted:
      declaredSecret?.restartWorkloads === true && rollingKinds.some(({ kind }) => kind === workload.kind),
  };
}

/** The Pods for which a `create` expects a rollout, unless the Secret records that one was missed. */
export function expectedToMove(situation: Situation, secrets: readonly SecretUsage[]): SecretUser[] {
  return secrets.flatMap(({ name, pods }) =>
    pods.filter((pod) => {
      const { isAnnotated, isRestarted } = meansOfRollout(pod, situation, name);
      return (isAnnotated || isRestarted) && (pod.terminatesAt ?? pod.workload.obstacle) === undefined;
    }),
  );
}

/** The holders of a key that a grant may reissue, and that the Secret had in that period. Nothing moves them first. */
export function reissueHolders(
  pods: readonly SecretUser[],
  period: HeldPeriod | undefined,
): Holders<SecretUser> {
  const hasRead = ({ readAt, lastReadAt }: SecretUser) =>
    typeof period === "object" ? readAt < period.until : lastReadAt >= (period ?? NaN);
  const staying = pods.filter((pod) => isRunning(pod) && hasRead(pod));
  return { leaving: [], upcoming: [], staying };
}

/** The holders of a key that was in the Secret from `since` until a revert restored the earlier one. */
export function revertHolders(
  pods: readonly SecretUser[],
  { since, restoredAt }: { readonly since: number; readonly restoredAt: number },
  now: number,
): Holders<SecretUser> {
  // A revert starts its Pods just before it restores the Secret, so a Pod of the same second holds the key.
  const holders = pods.filter(
    (pod) => pod.readAt >= since && pod.readAt <= restoredAt && !isOverdue(pod, now),
  );
  const staying = holders.filter((pod) => pod.terminatesAt === undefined && !pod.workload.isReplacingPod);
  return { leaving: holders.filter((pod) => !staying.includes(pod)), upcoming: [], staying };
}

/** An `update` finds a Secret that an earlier run wrote, so its time to catch up may be over before it waits. */
export function mayCatchUp({ method }: Situation, waitedMs: number, sinceWriteMs: number): boolean {
  return (method === "update" ? Math.max(waitedMs, sinceWriteMs) : waitedMs) < catchUpMs;
}

/** After a failed request Pods may still hold the key, so the holders are unknown rather than none. */
export function unknownHolders(facts: RevokeFacts, error: CosiError, wasNeverReached: boolean) {
  if (error instanceof KubernetesError && error.forbidden) return { holders: "forbidden" } as const;
  // A cluster that a removal never reached may be deleted (see pulumi/unreachable-cluster.ts). Waiting neither restores
  // it nor repairs a kubeconfig, so only an outage is waited for.
  const mayBeDeleted = facts.cause === "removal" && wasNeverReached;
  const mayWait = facts.mayWait === true && !mayBeDeleted && error.errorCode === "KubernetesUnavailable";
  return { holders: "unknown", mayWait } as const;
}

function isOverdue({ terminatesAt = Infinity }: SecretUser, now: number): boolean {
  return now >= terminatesAt + overdueMs;
}

function timeOf(text: string | null | undefined, otherwise = Infinity): number {
  return typeof text === "string" ? Date.parse(text) : otherwise;
}
