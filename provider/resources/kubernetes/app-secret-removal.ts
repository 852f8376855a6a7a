// The delete of an app component's Secret: it is deleted, handed back to another resource, or released to others.
import { setTimeout as pause } from "node:timers/promises";
import { rememberCredentials } from "../../contracts/credentials/masking";
import { requireNoReadersSince } from "../../keys/revoke";
import { backupOf, type Adoption } from "../../kubernetes/adoption";
import type { KubernetesClient } from "../../kubernetes/client";
import { decoded, secretFormat, type DataObjectContent } from "../../kubernetes/data-object-format";
import { RejectedError } from "../../kubernetes/kubernetes-error";
import { describe, pathOf, secretKind, type KubernetesObject } from "../../kubernetes/object";
import { resourceAnnotation } from "../../kubernetes/ownership";
import { removeDataObject, writeDataObject } from "../../lifecycle/data-object";
import type { RunContext } from "../../run/context";
import { isDeclared, type DeleteStep } from "../../run/steps";
import { errorDetail } from "../../util/errors";
import { select } from "../../util/select";
import { sameValue } from "../../util/values";
import {
  currentRecord,
  editedKeys,
  endAdoption,
  isDispensable,
  isExclusive,
  isShared,
  managedPart,
  overwrittenSince,
  ownAnnotations,
  prepareAdoptedWrite,
  writtenData,
  type SharedContent,
  type Written,
} from "./adopted-secret";
import type { AppSecretOutputs } from "./app-secret";
import { contentOf, isOwnSecret } from "./app-secret-owner";
import { continueRestart, restartDrift, withPendingRestart } from "./app-secret-restart";
import { foreignSecretError } from "./foreign-secret";
import { withKeyTimes } from "./key-annotations";

/** When a removed resource overwrote the Secret. It stays until no Pod has that content, so that a retry checks too. */
const overwrittenAnnotation = "pulumi-cosi/overwritten-at";

export async function removeSecret(
  ctx: RunContext,
  client: KubernetesClient,
  props: AppSecretOutputs,
  step: DeleteStep,
): Promise<void> {
  const found = await client.get(secretKind, props);
  if (found === undefined) return;
  if (!(await isOwnSecret(ctx, found, props))) {
    ctx.log.warn("Secret", pathOf(props), "was not deleted, because this stack does not own it");
    return;
  }
  // After `--replace`, or a rename without an alias, the program declares the same Secret under another resource.
  const { declared } = ctx.accesses.secretOf(ctx.objectWriters.writerOf({ ...props, kind: secretKind }));
  if (declared !== undefined) return handBack(ctx, client, props, declared, found);
  if ((found.metadata.annotations?.[resourceAnnotation] ?? props.resource) !== props.resource) return;
  const record = isExclusive(found, props) ? undefined : await currentRecord(client, found, props);
  await (record === undefined || (await isDispensable(client, found, record, props.data))
    ? removeDataObject(client, secretFormat, props, found)
    : release(ctx, client, props, [found, record], step));
}

/**
 * Restores the declared content if a failed update overwrote it and was reverted (DATA-016). The declaring resource is
 * unchanged in the state, so Pulumi does not update it.
 */
async function handBack(
  ctx: RunContext,
  client: KubernetesClient,
  removed: AppSecretOutputs,
  declared: DataObjectContent,
  found: KubernetesObject,
): Promise<void> {
  const { annotations = {} } = found.metadata;
  let since = annotations[overwrittenAnnotation];
  const write = (former: Written, extra = {}) =>
    rewrite(
      ctx,
      client,
      removed,
      { ...declared, annotations: { ...declared.annotations, ...extra } },
      former,
    );
  if (annotations[resourceAnnotation] !== declared.annotations?.[resourceAnnotation]) {
    rememberCredentials(ctx.log, declared.data);
    if (!sameValue(decoded(secretFormat, managedPart(found, declared)), declared.data)) {
      const { writtenAt = 0 } = (await client.getWithWriteTime(secretKind, removed, "data")) ?? {};
      since ??= new Date(writtenAt).toISOString();
    }
    await write(removed, since === undefined ? {} : { [overwrittenAnnotation]: since });
    ctx.log.info(`Restored ${describe(secretKind, removed)}, which a failed update had overwritten.`);
  } else await continueRestart(ctx, client, declared, found, "delete");
  if (since === undefined) return;
  await waitForReaders(ctx, removed, since);
  await write({ annotations: { [overwrittenAnnotation]: since } });
}

/** Removes the component's values from a shared Secret. If that restores the application's earlier key, it is a revert. */
async function release(
  ctx: RunContext,
  client: KubernetesClient,
  removed: AppSecretOutputs,
  [found, record]: readonly [KubernetesObject, Adoption],
  { history }: DeleteStep,
): Promise<void> {
  const { namespace, name, data } = removed;
  const edited = editedKeys(found, record, data);
  const annotations = ownAnnotations(found.metadata.annotations);
  const since = annotations[overwrittenAnnotation] ?? (await overwrittenSince(client, found, record, data));
  // A component that only moves to another Secret keeps its key. After an edit, Pods may have started with any key.
  const isMoved = isDeclared(history);
  const empty = { namespace, name, data: {}, annotations, adoptSecret: true };
  if (since === undefined || isMoved || edited.length > 0)
    await rewrite(ctx, client, removed, empty, removed);
  else await revertAdoption(ctx, client, removed, found, [empty, since]);
  await endAdoption(client, found);
  const restored = since === undefined ? "" : ", and those that they had overwritten are restored";
  const kept = edited.length === 0 ? "" : ` The edited values of ${edited.join(", ")} are kept.`;
  ctx.log.info(
    `Kept ${describe(secretKind, removed)}, which others use too. The component's values are removed${restored}.${kept}`,
  );
}

/** A failed delete leaves the state as it was, so no later update would notice that the Secret has changed (DATA-016). */
async function revertAdoption(
  ctx: RunContext,
  client: KubernetesClient,
  removed: AppSecretOutputs,
  found: KubernetesObject,
  [empty, since]: readonly [SharedContent, string],
): Promise<void> {
  const mark = { [overwrittenAnnotation]: since };
  const restored = { ...empty, ...select(removed, ["restartWorkloads"]) };
  const advice =
    `To return them to the earlier values, copy the data of ${describe(secretKind, backupOf(found))} into it, restart ` +
    "them and repeat the command.";
  try {
    await rewrite(
      ctx,
      client,
      removed,
      { ...restored, annotations: { ...empty.annotations, ...mark } },
      removed,
    );
    await waitForReaders(ctx, removed, since, advice);
  } catch (error) {
    const own = { ...contentOf(removed), data: writtenData(found, removed) };
    await rewrite(ctx, client, removed, own, { annotations: mark }).catch((failure: unknown) => {
      if (failure instanceof RejectedError && failure.errorCode === "WorkloadUnavailable") return;
      const text = "may have its earlier values. To keep the component, run `pulumi up --refresh` with it.";
      ctx.log.warn("Secret", pathOf(removed), `${text} ${errorDetail(failure)}`);
    });
    throw error;
  }
}

/** Writes other content to the Secret of a removed resource. */
async function rewrite(
  ctx: RunContext,
  client: KubernetesClient,
  removed: AppSecretOutputs,
  content: SharedContent,
  former: Written,
): Promise<void> {
  const marked = await withPendingRestart(client, withKeyTimes(ctx, content));
  const written = await writeDataObject(client, secretFormat, marked, former, async (found) => {
    if (!(await isOwnSecret(ctx, found, removed))) throw foreignSecretError(found);
    if (!isShared(found, content)) return undefined;
    const record = await currentRecord(client, found, removed, content);
    return prepareAdoptedWrite(ctx.log, client, [found, record], marked, former);
  });
  // Times have whole seconds, and a Pod that starts in the second of this write counts as holding the removed key.
  if (restartDrift(written).length > 0) await pause(1000);
  await continueRestart(ctx, client, marked, written, "delete");
}

/** The removed key is revoked next. Only this check can tell its Pods from those with the restored key. */
async function waitForReaders(
  ctx: RunContext,
  removed: AppSecretOutputs,
  since: string,
  advice?: string,
): Promise<void> {
  ctx.accesses.recordSecret(removed.resource, { deleted: undefined, restored: removed });
  await requireNoReadersSince(ctx, removed, Date.parse(since), advice);
}
