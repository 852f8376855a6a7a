// A schedule gives back nothing that an administrator has taken away. A new S3 account would be enabled and have all its
// rights, so a scheduled rotation of a restricted account grants none, and its new state entry has the stored account.
// A stop would keep the stack's other keys from rotating.
import type * as pulumi from "@pulumi/pulumi";
import { storeScope } from "../../../driver/call/store-scope";
import { isUnchecked } from "../../../keys/lineage";
import type { RunContext } from "../../../run/context";
import { accessGuard } from "../checking/access-guard";
import { warnOfAccess } from "../checking/findings";
import { findUntracked, inspectAccount } from "../checking/observation";
import type { AccessInputs } from "../inputs";
import { update } from "../lifecycle";
import type { AccessHistory, AccessOutputs } from "../state";
import { withGrantedTerms } from "./current-class";
import { maskGranted } from "./granted-secrets";
import { restrictionOf } from "./restriction";

export interface RestrictedAccount {
  readonly stored: AccessOutputs;
  /** What the store has done, as the rest of a sentence about the account. */
  readonly restriction: string;
}

/** The account that a scheduled rotation must keep. If the store cannot be asked, the key rotates. */
export async function findRestrictedAccount(
  ctx: RunContext,
  inputs: AccessInputs,
  history: AccessHistory,
): Promise<RestrictedAccount | undefined> {
  const stored = history.plan?.olds;
  if (ctx.accesses.at(history).replaced?.isScheduled !== true || !stored?.granted) return undefined;
  // The PostgreSQL driver copies the restrictions to the new login, whose name a saved plan has predicted.
  if ("entries" in stored.granted) return undefined;
  maskGranted(ctx, stored);
  // The Driver's address or credentials may have changed, so the calls use the program's settings.
  const access = { ...stored, driver: inputs.driver };
  return storeScope.run(accessGuard(ctx).scopeOf(stored), async () => {
    const found = await inspectAccount(ctx, access);
    const restriction = restrictionOf(found, { hasNewBucket: hasNewBucket(ctx, stored) });
    if (restriction === undefined) return undefined;
    // If an interrupted run has already granted the next account, only this rotation can bring that account into the state.
    const untracked = await findUntracked(ctx, access);
    const hasBegun = !isUnchecked(untracked) && untracked.some(({ name }) => name === inputs.name);
    return hasBegun ? undefined : { stored, restriction };
  });
}

function hasNewBucket(ctx: RunContext, { driver, additionalBuckets = [] }: AccessOutputs): boolean {
  return additionalBuckets.some(
    ({ bucketName }) => ctx.records.bucketByName(driver, bucketName).createdBy !== undefined,
  );
}

/** Takes the place of the grant. The other edits of the program apply to the stored account, as in an update. */
export async function keepRestrictedAccount(
  ctx: RunContext,
  { stored, restriction }: RestrictedAccount,
  inputs: AccessInputs,
): Promise<pulumi.dynamic.CreateResult<AccessOutputs>> {
  const record = ctx.accesses.of(inputs);
  record.recordKey(stored.name, { isKept: true });
  const text =
    `The scheduled rotation is skipped, because account ${stored.accountId ?? ""} ${restriction}, and a new key would ` +
    "undo that. The schedule tries again after its next period. To get a new key now, change rotation.trigger.";
  warnOfAccess(ctx, stored, "AccountChanged", text);
  // The preview has shown a new checksum in `podAnnotations`, and a plan rejects any other.
  if (record.plan?.change === "replaced" && !(await ctx.state.mayFollowPlan()))
    record.expect({ plan: { ...record.plan, change: "kept" } });
  return { id: inputs.name ?? stored.name, ...(await update(ctx, stored, withGrantedTerms(stored, inputs))) };
}
