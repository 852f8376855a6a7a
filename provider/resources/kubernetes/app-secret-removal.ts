// What Pulumi's delete does to the Secret of an app component. If the program still declares that Secret in another
// resource, it stays and gets that resource's content. If others share it, only the component's values are removed.
// Otherwise it is deleted.
import { setTimeout as pause } from "node:timers/promises";
import { requireNoReadersSince } from "../../keys/revoke";
import { rememberRevokedKeys } from "../../keys/revoked-keys";
import { backupOf, type Adoption } from "../../kubernetes/adoption";
import type { KubernetesClient } from "../../kubernetes/client";
import { decoded, secretFormat, type DataObjectContent } from "../../kubernetes/data-object-format";
import { RejectedError } from "../../kubernetes/kubernetes-error";
import { describe, pathOf, secretKind, type KubernetesObject } from "../../kubernetes/object";
import { resourceAnnotation } from "../../kubernetes/ownership";
import { removeDataObject, writeDataObject } from "../../lifecycle/data-object";
import type { RunContext } from "../../run/context";
import { isDeclared, type DeleteStep } from "../../run/steps";
import { errorDetail, step, type Step } from "../../util/errors";
import { stringAt } from "../../kubernetes/fields";
import { sameValue } from "../../util/values";
import {
  currentRecord,
  droppedKeys,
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
import { rememberEntries } from "./app-secret-entries";
import { contentOf, isOwnSecret } from "./app-secret-owner";
import { continueRestart, restartDrift, withPendingRestart } from "./app-secret-restart";
import { laterWriteOf } from "./disabled-key";
import { foreignSecretError } from "./foreign-secret";
import { withKeyTimes } from "./key-annotations";
import { requireRestorableEntries } from "./restorable-entries";

/**
 * The time from which Pods can have read the key of the resource that is being deleted. Restoring the Secret's earlier
 * content erases every other trace of that time. So this annotation stays until no Pod has the key, and the retry of a
 * failed delete checks the same Pods.
 */
const overwrittenAnnotation = "pulumi-cosi/overwritten-at";

/** The removals of one Secret run in turn. Otherwise two components that leave together would each keep it for the other. */
export const removeSecret: typeof remove = (ctx, client, props, step) =>
  ctx.objectLocks.run(`remove Secret ${pathOf(props)}`, () => remove(ctx, client, props, step));

async function remove(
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
  rememberRevokedKeys(ctx, found);
  // After `--replace`, or a rename without an alias, Pulumi deletes this entry although another resource of the program
  // has the same Secret. The workloads still need that Secret, so it must not be deleted.
  const { declared } = ctx.accesses.secretOf(ctx.objectWriters.writerOf({ ...props, kind: secretKind }));
  if (declared !== undefined) return handBack(ctx, client, props, declared, found);
  // Another component of this stack wrote the Secret last, so the Secret is left for that component's own delete.
  if ((found.metadata.annotations?.[resourceAnnotation] ?? props.resource) !== props.resource) return;
  const record = isExclusive(found, props) ? undefined : await currentRecord(client, found, props);
  await (record === undefined || (await isDispensable(client, found, record, props.data))
    ? removeDataObject(client, secretFormat, props, found)
    : release(ctx, client, props, [found, record], step));
}

/**
 * Leaves the Secret to the resource that the program declares for it.
 *
 * A rename without an alias creates a second resource, which overwrites the Secret with another key. If that update
 * fails and is reverted, Pulumi deletes the second resource. It does not update the first one, whose state is
 * unchanged. So this delete has to write the declared content back, and then wait for the Pods that have read the other
 * key (DATA-016).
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
    rememberEntries(ctx.log, declared);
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

/**
 * Removes the component's values from a shared Secret, and restores those that it had overwritten. If that gives the
 * application its earlier key back, {@link revertAdoption} also checks that no Pod is left with the component's key,
 * which is revoked next.
 */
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
  const lastWritten = { ...removed, ...(await laterWriteOf(client, found, removed)) };
  const access = ctx.accesses.at(stringAt(history.inputs, "resource") ?? removed.resource);
  await requireRestorableEntries(
    ctx,
    client,
    [found, lastWritten],
    droppedKeys(found, record, data, {}),
    access,
  );
  // Two cases need no check of the Pods here. If the component only moves to another Secret, its key is not revoked. If
  // somebody has edited its values, the time of the adoption no longer shows which key a Pod has, so the delete of the
  // access decides, as in any other removal.
  const isMoved = isDeclared(history);
  const withoutValues = {
    namespace,
    name,
    data: {},
    annotations,
    adoptSecret: true,
    restartWorkloads: false,
  };
  if (since === undefined || isMoved || edited.length > 0)
    await rewrite(ctx, client, removed, withoutValues, removed);
  else await revertAdoption(ctx, client, removed, found, [withoutValues, since]);
  await endAdoption(client, found);
  const restored = since === undefined ? "" : ", and those that they had overwritten are restored";
  const kept = edited.length === 0 ? "" : ` The edited values of ${edited.join(", ")} are kept.`;
  ctx.log.info(
    `Kept ${describe(secretKind, removed)}, which others use too. The component's values are removed${restored}.${kept}`,
  );
}

/**
 * Restores the application's earlier key, and waits until no Pod has the component's key.
 *
 * If that fails, the component's values are written back. A failed delete leaves the resource in the state unchanged,
 * so a user who then keeps the component would get an empty update, while the Secret no longer had the component's key
 * (DATA-016).
 */
async function revertAdoption(
  ctx: RunContext,
  client: KubernetesClient,
  removed: AppSecretOutputs,
  found: KubernetesObject,
  [withoutValues, since]: readonly [SharedContent, string],
): Promise<void> {
  const mark = { [overwrittenAnnotation]: since };
  const restored = { ...withoutValues, restartWorkloads: removed.restartWorkloads };
  const backup = backupOf(found);
  const advice = step(
    `To return them to the earlier values, copy the data of ${describe(secretKind, backup)} into it, restart ` +
      "them and repeat the command.",
    { do: "restoreSecret", namespace: removed.namespace, name: removed.name, backup: backup.name },
  );
  try {
    await rewrite(
      ctx,
      client,
      removed,
      { ...restored, annotations: { ...withoutValues.annotations, ...mark } },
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

/**
 * Writes `content` to the Secret of a resource that is being deleted. If that changes the data, it restarts the workloads,
 * unless `content` has `restartWorkloads: false`.
 *
 * @param former The data, labels and annotations to remove unless `content` has them too.
 */
async function rewrite(
  ctx: RunContext,
  client: KubernetesClient,
  removed: AppSecretOutputs,
  content: SharedContent,
  former: Written,
): Promise<void> {
  const marked = await withPendingRestart(client, withKeyTimes(ctx, content), { isRevert: true });
  const written = await writeDataObject(client, secretFormat, marked, former, async (found) => {
    if (!(await isOwnSecret(ctx, found, removed))) throw foreignSecretError(found);
    if (!isShared(found, content)) return undefined;
    const record = await currentRecord(client, found, removed, content);
    return prepareAdoptedWrite(ctx.log, client, [found, record], marked, former);
  });
  // Kubernetes records times in whole seconds, so a Pod that starts in the same second as this write may have read the
  // removed key, and would block its revoke. Wait for the next second before restarting any Pod.
  if (restartDrift(written).length > 0) await pause(1000);
  await continueRestart(ctx, client, marked, written, "delete");
}

/**
 * Waits for the Pods that have read the deleted resource's key since `since`, and fails if they stay.
 *
 * The delete of the access follows and revokes that key. It does not know `since`, so it would take the Pods with the
 * restored key for holders too. The Secret is therefore recorded as `restored`, which makes that delete skip it.
 */
async function waitForReaders(
  ctx: RunContext,
  removed: AppSecretOutputs,
  since: string,
  advice?: Step,
): Promise<void> {
  ctx.accesses.recordSecret(removed.resource, { deleted: undefined, restored: removed });
  await requireNoReadersSince(ctx, removed, Date.parse(since), advice);
}
