/*
 * Runs the delete of an access's state entry, in both modes. When a step fails, Pulumi cancels the steps that have not
 * started, and their leaked keys would stay valid. So a delete that has ended its key only notes why the update must
 * fail (see pending-failure.ts), and the run's last delete of an old key fails for all of them.
 */
import { RejectedError } from "../kubernetes/kubernetes-error";
import type { AccessRecord, Account } from "../run/access-records";
import type { RunContext } from "../run/context";
import type { DeleteStep } from "../run/steps";
import { situationOf } from "./facts";
import { reportingOldKeys } from "./failed-rotation";
import { deferredFailure } from "./messages";
import { mayHaveFailures, takeFailures } from "./pending-failure";
import { completeRestart } from "./pending-restart";
import { recordRevokedKeys } from "./revoked-keys";
import { restartScopeOf } from "./situation";
import { deleteCall } from "./waiting-list";

/** @param record The record that has the Secret of the entry's resource. */
export async function deletingEntry(
  ctx: RunContext,
  { entry, step, record }: { entry: Account; step: DeleteStep; record: AccessRecord },
  remove: () => Promise<void>,
): Promise<void> {
  const call = deleteCall(ctx, entry, step);
  const { account, successor, startedAt } = call;
  const { oldKeys } = ctx.accesses;
  const own = account.credentials?.key;
  const removeAndRestart = async () => {
    ctx.restarts.deleted.add(record);
    await remove();
    const validity = own && (account.record.key(own.name).validity ?? "valid");
    const adopted = validity === "adopted";
    const scope = own && restartScopeOf(situationOf(ctx, { ...call, key: own }, { adopted }));
    await completeRestart(ctx, record, {
      name: entry.name,
      scope,
      startedAt,
      keepsKey: validity === "valid",
    });
  };
  try {
    await reportingOldKeys(account.record, removeAndRestart, entry).finally(() => {
      oldKeys.finishDelete(account.record, entry.name);
    });
    if (successor === undefined || !mayHaveFailures(ctx) || !(await isLastDelete(ctx))) return;
    const failures = await takeFailures(ctx);
    if (failures.length > 0) throw new RejectedError(...deferredFailure(failures));
  } catch (error) {
    // A failure leaves this entry in the state, so the next run deletes it again.
    const keys = [...account.waitingKeys, ...(own ? [own] : [])];
    const revoked = keys.filter(({ name }) => account.record.key(name).validity === "revoked");
    if (successor !== undefined) await recordRevokedKeys(ctx, account, revoked);
    throw error;
  }
}

/** Pulumi drops an entry with `retainOnDelete` without a call. */
async function isLastDelete(ctx: RunContext): Promise<boolean> {
  const { oldKeys } = ctx.accesses;
  if (oldKeys.remaining().length === 0) return true;
  const state = await ctx.state.read();
  return oldKeys.remaining().every((name) => state?.retainsAccess(name));
}
