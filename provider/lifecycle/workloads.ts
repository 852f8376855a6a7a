// Finds the Pods that still use an old key. Pulumi's wait for a rollout covers neither terminating Pods nor Jobs.
import { setTimeout as pause } from "node:timers/promises";
import { Progress, wholeSeconds } from "../driver/progress";
import { decoded, secretFormat } from "../kubernetes/data-object-format";
import { RejectedError } from "../kubernetes/kubernetes-error";
import { checksumAnnotation } from "../kubernetes/names";
import { describe, secretKind } from "../kubernetes/object";
import { listSecretUsers, type SecretUser } from "../kubernetes/secret-users";
import type { RunContext } from "../run/context";
import type { WorkloadSecret } from "../run/workload-secrets";
import { CosiError, errorDetail, withCode } from "../util/errors";
import type { CredentialDetector } from "./model";

const waitVariable = "PULUMI_COSI_POD_WAIT_SECONDS";
const defaultWaitSeconds = 300;
const pollMs = 1000;
/** A Pod that is still listed this long after its grace period is held by a finalizer or a lost node. */
const overdueMs = 30_000;
const maxNamedPods = 20;

/** A key that has been replaced. */
export interface OldKey {
  /** Names the access in messages. */
  readonly name: string;
  readonly secret: WorkloadSecret;
  /** The `checksum` output of the access while it had this key. */
  readonly checksum: string | null;
  /** Detects a Secret that does not have the new key yet. @default the Secret has the new key */
  readonly isStale?: CredentialDetector | undefined;
}

/** The Pods that read the Secret before it had the new key. */
interface Holders {
  /** They are terminating, or a rollout is about to terminate them. */
  readonly leaving: readonly SecretUser[];
  readonly staying: readonly SecretUser[];
}

/**
 * Waits for the Pods that are leaving, and names those that will lose their access. The key is revoked even if this
 * cannot be checked, because it may have leaked.
 *
 * @throws RejectedError if the Secret still has the old key.
 */
export async function waitForPods(ctx: RunContext, key: OldKey): Promise<void> {
  const start = Date.now();
  const deadline = start + waitSeconds() * 1000;
  const progress = new Progress(ctx.log);
  for (let isFirst = true; ; isFirst = false) {
    const found = await findHolders(ctx, key);
    if (found === "stale") {
      throw new RejectedError(
        "SecretNotRotated",
        `The old key of access ${key.name} was not revoked because ${describe(secretKind, key.secret)} still ` +
          "contains it. Run `pulumi up` without --target to update the Secret and revoke the key.",
      );
    }
    const { leaving, staying } = found;
    if (leaving.length === 0 || Date.now() >= deadline) {
      warnOfHolders(ctx, key, [...leaving, ...staying]);
      return;
    }
    const elapsed = Date.now() - start;
    const text = `Waiting for Pods to exit before revoking the old key of access ${key.name}`;
    progress[isFirst ? "reportNow" : "report"](
      elapsed,
      `${text} (${wholeSeconds(elapsed)}): ${named(key, leaving)}`,
    );
    await pause(pollMs);
  }
}

/**
 * Waits for the terminating Pods that read a Secret between `since` and its last write.
 *
 * @throws RejectedError if other Pods did, because no rollout of this update replaces them.
 */
export async function requireNoReadersSince(
  ctx: RunContext,
  secret: WorkloadSecret,
  since: number,
): Promise<void> {
  const key = { name: secret.name, secret, checksum: null };
  const deadline = Date.now() + waitSeconds() * 1000;
  for (;;) {
    const found = await findHolders(ctx, key, Infinity, since);
    if (found === "stale") return;
    const running = [...found.leaving, ...found.staying].filter(
      ({ terminatesAt }) => terminatesAt === undefined,
    );
    if (running.length > 0) {
      throw new RejectedError(
        "RevertedKeyInUse",
        `${describe(secretKind, secret)} is restored, but these Pods started with the key of the reverted update: ` +
          `${named(key, running)}. That key stays valid. Restart them, then run \`pulumi up\` again to revoke it.`,
      );
    }
    if (found.leaving.length === 0 || Date.now() >= deadline) return;
    await pause(pollMs);
  }
}

/** Reports why a replacement interrupts the workloads. Call it from `diff`, so that previews show it. */
export function warnOfGap(ctx: RunContext, name: string): void {
  const text =
    "This change revokes the key before it grants a new one, so workloads have no access until they restart with " +
    "the new key. To avoid the gap, declare a second access, move the workloads to it, then remove this one.";
  ctx.log.warn("access", name, withCode("AccessInterrupted", text));
}

/**
 * Checks the workloads at the end of a key's overlap, which comes before this update reaches them.
 *
 * @param replacedAt When the new key was granted. Later writes to the Secret need not have changed the key.
 * @returns What still depends on the key because an earlier update failed. If nothing does, names the Pods that remain.
 */
export async function unfinishedRollout(
  ctx: RunContext,
  key: OldKey,
  replacedAt: number,
): Promise<string | undefined> {
  const found = await findHolders(ctx, key, replacedAt);
  if (found === "stale") return `${describe(secretKind, key.secret)} does not have the new key yet`;
  if (found.leaving.length > 0) return `its rollout has not replaced the Pods ${named(key, found.leaving)}`;
  warnOfHolders(ctx, key, found.staying);
  return undefined;
}

async function findHolders(
  ctx: RunContext,
  key: OldKey,
  latest = Infinity,
  earliest = 0,
): Promise<Holders | "stale"> {
  const { kubernetes, namespace, name, formerName = name } = key.secret;
  try {
    const client = await ctx.clusters.connect(kubernetes ?? {});
    const secret = await client.getWithWriteTime(secretKind, key.secret, "data");
    if (secret === undefined) return { leaving: [], staying: [] };
    if (key.isStale?.(Object.values(decoded(secretFormat, secret.object))) === true) return "stale";
    const switchedAt = Math.min(secret.writtenAt, latest);
    const users = await listSecretUsers(client, namespace, [name, formerName]);
    // Times have whole seconds. A Pod of the same second is new, unless it is already terminating.
    // A revert starts its Pods just before it restores the Secret, so then the same second counts.
    const holders = users.filter(
      ({ readAt, terminatesAt }) =>
        readAt >= earliest &&
        (terminatesAt === undefined && earliest === 0 ? readAt < switchedAt : readAt <= switchedAt),
    );
    const leaving = holders.filter((pod) => isLeaving(pod, key));
    return { leaving, staying: holders.filter((pod) => !leaving.includes(pod)) };
  } catch (error) {
    if (!(error instanceof CosiError)) throw error;
    const text =
      `Could not check whether Pods still use the old key in ${describe(secretKind, key.secret)}. ` +
      `To wait for them, allow listing Pods in ${namespace}, or set rotation.overlapHours. ${errorDetail(error)}`;
    ctx.log.warn("access", key.name, withCode("PodsUnchecked", text));
    return { leaving: [], staying: [] };
  }
}

function isLeaving({ terminatesAt, workload, annotations }: SecretUser, key: OldKey): boolean {
  if (terminatesAt !== undefined) return Date.now() < terminatesAt + overdueMs;
  const { name, formerName = name } = key.secret;
  const hasChecksum =
    [name, formerName].some((secret) => checksumAnnotation(secret) in annotations) ||
    Object.values(annotations).some((value) => value === key.checksum);
  return workload.obstacle === undefined && hasChecksum;
}

function warnOfHolders(ctx: RunContext, key: OldKey, pods: readonly SecretUser[]): void {
  if (pods.length === 0) return;
  const text =
    `These Pods started with the old key, which is revoked now: ${named(key, pods)}. Restart them, unless they ` +
    "reload the Secret. To let Jobs finish during later rotations, set rotation.overlapHours.";
  ctx.log.warn("access", key.name, withCode("OldKeyInUse", text));
}

function named({ secret }: OldKey, pods: readonly SecretUser[]): string {
  const names = pods.slice(0, maxNamedPods).map(({ name }) => `${secret.namespace}/${name}`);
  return names.join(", ") + (pods.length > names.length ? ` and ${pods.length - names.length} more` : "");
}

function waitSeconds(): number {
  const value = process.env[waitVariable] ?? "";
  if (value === "") return defaultWaitSeconds;
  if (/^\d+$/.test(value)) return Number(value);
  throw new CosiError(
    "InvalidArgument",
    `${waitVariable} is ${JSON.stringify(value)}. Use a whole number of seconds.`,
  );
}
