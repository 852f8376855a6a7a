// The Secret's part of `restartWorkloads`. A write that changes the data also marks the Secret with an annotation,
// which stays until the restart is complete. This file adds that mark, and decides whether the Secret's own step
// restarts the workloads, or leaves that to the later delete of the old key.
import {
  awaitRestart,
  isMarked,
  readPendingRestart,
  removeMark,
  restartMark,
  warnOfUncheckedRestart,
} from "../../keys/pending-restart";
import { isFailedRestart, requireRestartRights } from "../../keys/restart";
import { isRunning, listSecretUsers } from "../../keys/secret-users";
import type { KubernetesClient } from "../../kubernetes/client";
import { decoded, secretFormat, type DataObjectContent } from "../../kubernetes/data-object-format";
import { describe, secretKind, type KubernetesObject } from "../../kubernetes/object";
import type { AccessRecord, KeyPlan } from "../../run/access-records";
import type { RunContext } from "../../run/context";
import { containsUnknown, sameValue } from "../../util/values";
import { managedPart } from "./adopted-secret";

type Content = DataObjectContent & { readonly restartWorkloads?: boolean };

/**
 * Tells the user that the update will restart workloads. Call it from `check`, so that a preview shows the message too.
 */
export function announceRestart(
  ctx: RunContext,
  olds: Partial<Content>,
  news: Content,
  key: KeyPlan | undefined,
): void {
  if (news.restartWorkloads !== true || olds.data === undefined || sameValue(olds.data, news.data)) return;
  // No running Pod uses a Secret under a new name or namespace. Pointing a workload to it already starts new Pods.
  if (olds.namespace !== news.namespace || olds.name !== news.name) return;
  const condition = key?.change !== "replaced" && containsUnknown(news.data) ? ", if its data changes" : "";
  ctx.log.info(`This update restarts the workloads that use ${describe(secretKind, news)}${condition}.`);
}

/** Returns the content to write, marked if the write requires a restart. */
export async function withPendingRestart(client: KubernetesClient, content: Content): Promise<Content> {
  if (content.restartWorkloads !== true) return content;
  await requireRestartRights(client, content);
  const found = await client.get(secretKind, content);
  if (found !== undefined && sameValue(decoded(secretFormat, managedPart(found, content)), content.data))
    return content;
  const users = await listSecretUsers(client, content);
  // The Secret does not exist. Pods that are waiting for it will start with the new data by themselves. Only running
  // Pods need a restart, because they have read an earlier Secret of this name that was deleted.
  if (found === undefined && !users.some(isRunning)) return content;
  return { ...content, annotations: { ...content.annotations, ...restartMark(found, users) } };
}

/**
 * Continues the restart that this write or an interrupted one has marked.
 *
 * @param method Pulumi calls `create` and `update` before it updates the workloads, and `delete` afterwards.
 * @param access The record of the component's key.
 */
export async function continueRestart(
  ctx: RunContext,
  client: KubernetesClient,
  content: Content,
  written: KubernetesObject,
  method: "create" | "update" | "delete",
  access?: AccessRecord,
): Promise<void> {
  if (!isMarked(written)) return;
  if (content.restartWorkloads !== true) return removeMark(client, content);
  // This update replaces the key, and Pulumi deletes the old access after it has updated all workloads. That delete
  // does the restart, in `completingRestart`, so that a workload which Pulumi updates anyway restarts only once.
  if (access?.replaced !== undefined && !ctx.restarts.deleted.has(access)) return;

  const { hasDependents, hasOldKey } =
    method === "delete" ? { hasDependents: false, hasOldKey: false } : await laterSteps(ctx, content);
  // Pulumi updates the Secret's dependents only after this step, and one of those updates may be what a broken workload
  // needs. Waiting here would block that fix, so wait only if no such step follows. A new Secret's dependents are not
  // in the state yet, so a create assumes that it has some.
  const mayWait = method !== "create" && !hasDependents && !hasOldKey;
  const restart = await readPendingRestart(client, content, { precedesWorkloads: !mayWait });
  const wait = { rotation: access?.current?.rotation, startedAt: Date.now() };
  try {
    if (restart !== undefined) await awaitRestart(ctx, restart, mayWait ? wait : undefined);
  } catch (error) {
    // Failing here would hold back a fix of the workload, and a forced revoke. The old key's delete repeats the restart.
    if (!(hasOldKey && isFailedRestart(error))) throw error;
  }
  // A failed rotation has left the old access, which Pulumi deletes at the end of this update. That delete waits for
  // the restart, and needs the mark to know of it.
  if (hasOldKey) return;
  if (restart !== undefined && !mayWait) warnOfUncheckedRestart(ctx, restart);
  await removeMark(client, content);
}

/**
 * Which steps follow the Secret's in this update: updates of its dependents, and the delete of an access that a failed
 * rotation has left. If the state is unknown, this assumes dependents, so that the Secret's step blocks nothing.
 */
async function laterSteps(ctx: RunContext, content: Content) {
  const state = await ctx.state.read();
  if (state === undefined) return { hasDependents: true, hasOldKey: false };
  return state.surroundingsOfSecret(content) ?? { hasDependents: false, hasOldKey: false };
}

/** Reports an unfinished restart as drift, so that the next update continues it even if the program is unchanged. */
export function restartDrift(secret: KubernetesObject): string[] {
  return isMarked(secret) ? ["its workloads are not restarted yet"] : [];
}
