/*
 * Tells a retry whether the `pulumi up` that replaced an access has finished. The last step of that run is the delete of
 * the old state entry. If the delete fails, it cannot record the failure in the new entry, and the retry's `check` and
 * `diff` receive only the new entry. So the new entry stores the account names of the entries that it replaces, and
 * the next `check` looks for those names in the exported state.
 */
import type * as pulumi from "@pulumi/pulumi";
import { leftBehindAnnotation } from "../kubernetes/names";
import type { RunContext } from "../run/context";
import { isNew, type History } from "../run/steps";
import type { GatheredFacts, OldKey } from "./facts";
import { annotateSecret } from "./revoked-keys";

export interface ReplacingInputs {
  /**
   * The names of the state entries that this entry has replaced, until a `check` finds them deleted. `diff` ignores this
   * input, so changing it causes no update.
   */
  __replaces?: readonly string[];
}

/** Adds `__replaces` to the result of a `check`. This exports the state only in the run that follows a replacement. */
export async function withReplacedEntries<Inputs extends ReplacingInputs>(
  ctx: RunContext,
  history: History<Inputs, unknown>,
  result: pulumi.dynamic.CheckResult<Inputs>,
): Promise<pulumi.dynamic.CheckResult<Inputs>> {
  const { inputs } = result;
  return inputs ? { ...result, inputs: { ...inputs, ...(await replacedEntries(ctx, history)) } } : result;
}

async function replacedEntries(
  ctx: RunContext,
  history: History<ReplacingInputs, unknown>,
): Promise<ReplacingInputs> {
  const record = ctx.accesses.at(history);
  if (isNew(history)) {
    const old = record.replaced?.account;
    if (old === undefined || (history.options.workloadSecret ?? old.secrets[0]) === undefined) return {};
    return { __replaces: [...(history.checked?.__replaces ?? []), old.name] };
  }
  const names = history.stored?.__replaces;
  if (names === undefined) return {};
  record.expect({ followsReplacement: true });
  const state = await ctx.state.read();
  const pending = names.filter((name) => state?.awaitsDelete(name) ?? true);
  if (pending.length === 0) return {};
  record.expect({ earlierUpdate: state === undefined ? "unknown" : "unfinished" });
  if (state !== undefined) for (const name of pending) ctx.accesses.oldKeys.expectDelete(record, name);
  return { __replaces: pending };
}

/**
 * Call when the delete of a replaced access finds Pods with the old key. If `podAnnotations` or a restart should
 * have replaced those Pods, this records on the Secret that they stayed. The retry and the next rotation then expect no
 * rollout, and list the old key as a waiting key instead of failing again.
 *
 * A failure to write the annotation is ignored: the retry then fails like this run, and tries the write again.
 */
export async function markLeftBehind(ctx: RunContext, old: OldKey, facts: GatheredFacts): Promise<void> {
  const { method, account, successor } = old;
  const { secret, holders, expectedToMove = [] } = facts;
  const staying = method === "delete" && typeof holders === "object" ? holders.staying : [];
  if (!staying.some((pod) => expectedToMove.includes(pod))) return;
  if (secret !== undefined && successor !== undefined)
    await annotateSecret(ctx, account, secret, () => ({ [leftBehindAnnotation]: successor.name }));
}
