// The part of `restartWorkloads` that belongs to the Secret: it marks the write, and chooses the step that restarts.
import {
  awaitRestart,
  isMarked,
  readPendingRestart,
  removeMark,
  restartMark,
  warnOfUncheckedRestart,
} from "../../keys/pending-restart";
import { requireRestartRights } from "../../keys/restart";
import { isRunning, listSecretUsers } from "../../keys/secret-users";
import type { KubernetesClient } from "../../kubernetes/client";
import { decoded, secretFormat, type DataObjectContent } from "../../kubernetes/data-object-format";
import { describe, secretKind, type KubernetesObject } from "../../kubernetes/object";
import type { AccessRecord, KeyPlan } from "../../run/access-records";
import type { RunContext } from "../../run/context";
import { containsUnknown, sameValue } from "../../util/values";
import { managedPart } from "./adopted-secret";

type Content = DataObjectContent & { readonly restartWorkloads?: boolean };

/** Call from `check`, so that previews show it. */
export function announceRestart(
  ctx: RunContext,
  olds: Partial<Content>,
  news: Content,
  key: KeyPlan | undefined,
): void {
  if (news.restartWorkloads !== true || olds.data === undefined || sameValue(olds.data, news.data)) return;
  // Workloads start with a Secret that has moved.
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
  // Pods that wait for the Secret start by themselves. Running ones have the data of a deleted Secret.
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
  // See `completingRestart`.
  if (access?.replaced !== undefined && !ctx.restarts.deleted.has(access)) return;

  const { hasDependents, hasOldKey } =
    method === "delete" ? { hasDependents: false, hasOldKey: false } : await laterSteps(ctx, content);
  // A wait here would hold back the dependents, which may bring the fix. The state lacks those of a new resource.
  const mayWait = method !== "create" && !hasDependents && !hasOldKey;
  const restart = await readPendingRestart(client, content, { precedesWorkloads: !mayWait });
  const wait = { rotation: access?.current?.rotation, startedAt: Date.now() };
  if (restart !== undefined) await awaitRestart(ctx, restart, mayWait ? wait : undefined);
  // The delete of the old key waits.
  if (hasOldKey) return;
  if (restart !== undefined && !mayWait) warnOfUncheckedRestart(ctx, restart);
  await removeMark(client, content);
}

/** The steps that follow the Secret's: updates of its dependents, and the delete that a failed rotation has left. */
async function laterSteps(ctx: RunContext, content: Content) {
  const state = await ctx.state.read();
  if (state === undefined) return { hasDependents: true, hasOldKey: false };
  return state.surroundingsOfSecret(content) ?? { hasDependents: false, hasOldKey: false };
}

/** Makes the next update complete a restart, also after a refresh. */
export function restartDrift(secret: KubernetesObject): string[] {
  return isMarked(secret) ? ["its workloads are not restarted yet"] : [];
}
