/*
 * Tells a retry how far the update that replaced an access has come. The delete of the old entry is that update's last
 * step. It cannot change the new entry, and Pulumi shows the old one to no earlier call of the retry.
 */
import type * as pulumi from "@pulumi/pulumi";
import { fieldAt, stringAt } from "../kubernetes/fields";
import { leftBehindAnnotation } from "../kubernetes/names";
import { secretKind } from "../kubernetes/object";
import type { RunContext } from "../run/context";
import { isNew, type History } from "../run/steps";
import { CosiError } from "../util/errors";
import type { GatheredFacts, OldKey } from "./facts";

export interface ReplacingInputs {
  /** The names of the entries that this one has replaced, until a `check` finds them deleted. It causes no update. */
  __replaces?: readonly string[];
}

/** Completes the result of a `check`. It reads the state only in the run after a replacement. */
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
  const entries = await ctx.state.resources();
  const pending = names.filter((name) => entries?.some((entry) => isPendingDelete(entry, name)) ?? true);
  if (pending.length === 0) return {};
  record.expect({ earlierUpdate: entries === undefined ? "unknown" : "unfinished" });
  return { __replaces: pending };
}

function isPendingDelete(entry: unknown, name: string): boolean {
  const entryName = stringAt(entry, "outputs", "objectName") ?? stringAt(entry, "id");
  return fieldAt(entry, "delete") === true && entryName === name;
}

/**
 * Records on the Secret that Pods have not followed it to the new key, so that the retry and the next rotation expect no
 * rollout from `podAnnotations` or `restartWorkloads`. If that fails, the retry fails like this run, and tries again.
 */
export async function markLeftBehind(ctx: RunContext, old: OldKey, facts: GatheredFacts): Promise<void> {
  const { method, account, successor } = old;
  const { secret, holders, expectedToMove = [] } = facts;
  const staying = method === "delete" && typeof holders === "object" ? holders.staying : [];
  if (!staying.some((pod) => expectedToMove.includes(pod))) return;
  const isControllers = (account.driver ?? account.record.secret ?? secret?.ownerUid) === undefined;
  if (secret === undefined || successor === undefined || isControllers) return;
  const patch = { metadata: { annotations: { [leftBehindAnnotation]: successor.name } } };
  try {
    const client = await ctx.clusters.connect(secret.kubernetes ?? {});
    // A write by the manager of the data would advance the time that separates the old Pods from the new ones.
    await client.patch(secretKind, secret, patch, { fieldManager: "pulumi-cosi-notes" });
  } catch (error) {
    if (!(error instanceof CosiError)) throw error;
  }
}
