// The waiting keys of an access in direct mode.
import { status } from "@grpc/grpc-js";
import { hasCode } from "../../driver/call/outcome";
import { notesIn, notesOutput } from "../../keys/key-notes";
import { storeScope } from "../../driver/call/store-scope";
import { isOfLineage, isUnchecked } from "../../keys/lineage";
import {
  inheritWaitingKeys,
  updateWaitingKeys,
  type KeyCall,
  type KeyList,
  type Revoker,
} from "../../keys/waiting-list";
import { withProperties } from "../../pulumi/failed";
import { maskParameters } from "../../pulumi/secret-input";
import { withFormatOfKeys } from "../../pulumi/state-format";
import { firstAccountOf } from "../../run/resource-id";
import type { RunContext } from "../../run/context";
import { CosiError } from "../../util/errors";
import { plain, secretOutput } from "../../util/values";
import { accessLifecycle } from "../model-registry";
import { isUsedElsewhere, sendRevoke, setAdditionalBuckets } from "./calls";
import { nameUntracked, waitingKeyOf, warnOfAccess, warnOfEndedRestrictions } from "./findings";
import { maskGranted } from "./granted-secrets";
import type { AccessInputs } from "./inputs";
import { isSameLogin, loginOf } from "./login";
import { findUntracked, inspectAccount, recordedLineage } from "./observation";
import { revokeWaitingTokens } from "./renewal";
import { accountOf, bucketsOf } from "./replacement";
import type { AccessOutputs, WaitingAccount } from "./state";
import type { AccessRecord } from "../../run/access-records";

/** Runs the grant of a new account, which lists the keys that stay valid beside it in `retiredAccounts`. */
export async function inheritingKeys<Result extends { outs?: AccessOutputs }>(
  ctx: RunContext,
  inputs: AccessInputs,
  create: () => Promise<Result>,
): Promise<Result> {
  const account = accountOf(ctx, inputs);
  account.record.use(account);
  const { waitingKeys: inherited, notes, announce } = await inheritWaitingKeys(ctx, account);
  const keys = inherited.filter((key) => !isRequestedAgain(key, inputs.name));
  const replaced = account.record.replaced?.account;
  requireKnownBuckets(inputs, keys, replaced?.buckets ?? []);
  const created = await create().catch(listing({ waitingKeys: keys, notes }));
  if (created.outs === undefined) return created;
  // Some drivers return the same account or key again.
  const { accountId, granted } = plain(created.outs) as AccessOutputs;
  const isSameKey = isSameLogin(replaced?.credentials?.login ?? [], loginOf(granted));
  const isOther = (old: WaitingAccount) =>
    old.accountId !== accountId && !(isSameKey && old.name === replaced?.name);
  const others = keys.filter(isOther);
  announce(others);
  // The delete of the old entry takes the buckets away, after the rollout.
  const waitingKeys = others.map((key) => limitedTo(key, account.buckets));
  const stored = {
    waitingKeys,
    notes: notes && { ...notes, unlisted: notes.unlisted.filter(({ key }) => isOther(key)) },
  };
  return { ...created, outs: list(account.record, created.outs, stored) };
}

/** Revokes the waiting keys that need not stay, then runs an update, whose outputs list the others. */
export async function revokingDueKeys(
  ctx: RunContext,
  olds: AccessOutputs,
  news: AccessInputs,
  update: () => Promise<{ outs?: AccessOutputs }>,
): Promise<{ outs?: AccessOutputs }> {
  // The driver may have moved, so use its new settings.
  const stored = { ...olds, driver: news.driver };
  const account = { ...accountOf(ctx, olds), rotation: news.rotation };
  const { waitingKeys: kept, notes } = await updateWaitingKeys(ctx, account, revokerOf(ctx, stored));
  requireKnownBuckets(news, kept, account.buckets);
  const remaining = { waitingKeys: await narrowWaitingKeys(ctx, stored, kept, bucketsOf(news)), notes };
  const { outs } = await update().catch(listing(remaining));
  return outs === undefined ? {} : { outs: list(account.record, outs, remaining) };
}

/** Gives a removal the accounts of the lineage that no state lists, because no later run would look for them. */
export async function withUntrackedKeys(
  ctx: RunContext,
  outputs: AccessOutputs,
  call: KeyCall<WaitingAccount>,
): Promise<KeyCall<WaitingAccount>> {
  const { account, successor } = call;
  const waitingKeys = account.waitingKeys.filter((key) => !isRequestedAgain(key, successor?.name));
  if (successor === undefined && storeScope.getStore()?.isGone !== true) {
    const untracked = await findUntracked(ctx, outputs);
    const ofLineage = isUnchecked(untracked) ? [] : untracked.filter(isOfLineage);
    nameUntracked(
      ctx,
      outputs,
      isUnchecked(untracked) ? untracked : untracked.filter((one) => !ofLineage.includes(one)),
    );
    for (const one of ofLineage)
      warnOfAccess(
        ctx,
        outputs,
        "UntrackedKey",
        `Account ${one.accountId} is not in the state. It is removed with this access.`,
      );
    const retiredAccounts = ofLineage.map((one) => waitingKeyOf(outputs, one));
    waitingKeys.push(...accountOf(ctx, { ...outputs, retiredAccounts }).waitingKeys);
  }
  return { ...call, account: { ...account, waitingKeys } };
}

/** A role that an older state or a killed run requests again becomes the current account. A key gets another name. */
function isRequestedAgain({ name, untracked }: WaitingAccount, requested: string | undefined): boolean {
  return untracked !== undefined && name === requested;
}

/** Also tells the deletes of this run which keys are listed. */
function list(record: AccessRecord, outputs: AccessOutputs, keys: KeyList<WaitingAccount>): AccessOutputs {
  record.use(record.current && { ...record.current, ...keys });
  return withList(outputs, keys);
}

/** @param stored The state entry that lists the keys. */
export function revokerOf(ctx: RunContext, stored: AccessOutputs): Revoker<WaitingAccount> {
  return {
    observe: (key) => ({ shared: isUsedElsewhere(ctx, accessOf(ctx, stored, key), key.accountId) }),
    async send(permit, key) {
      const { name, accountId, terms, untracked } = key;
      if (untracked !== undefined) {
        // Another access may have been granted an account of this name since the listing.
        const lineage = await recordedLineage(ctx, stored, accountId);
        if (lineage !== undefined && lineage !== untracked.lineage) {
          warnOfAccess(
            ctx,
            stored,
            "UntrackedKey",
            `Account ${accountId} has another record now, and was not revoked.`,
          );
          return;
        }
      }
      const lifecycle = stored.objects && accessLifecycle(ctx, stored.objects);
      await revokeWaitingTokens(ctx, accessOf(ctx, stored, key), key);
      await lifecycle?.markRevokeSent({ name });
      // An earlier run may have revoked it, so NOT_FOUND counts as success.
      await sendRevoke(permit, ctx, accessOf(ctx, stored, key), { accountId, issued: terms.issued }, true);
      await lifecycle?.markRevoked({ name });
    },
  };
}

/**
 * Takes away the additional buckets that the access no longer has. Such a bucket can be deleted next, and a key's
 * policy would then cover whichever bucket gets that name.
 */
export async function narrowWaitingKeys(
  ctx: RunContext,
  stored: AccessOutputs,
  keys: readonly WaitingAccount[],
  buckets: readonly string[],
): Promise<WaitingAccount[]> {
  for (const key of keys) {
    const { additionalBuckets = [] } = limitedTo(key, buckets);
    if (additionalBuckets.length === (key.additionalBuckets?.length ?? 0)) continue;
    const before = { ...accessOf(ctx, stored, key), additionalBuckets: key.additionalBuckets ?? [] };
    const found = await inspectAccount(ctx, { ...before, granted: null });
    if (found.key !== "missing") warnOfEndedRestrictions(ctx, before, found.rights);
    const access = { ...before, additionalBuckets };
    await setAdditionalBuckets(ctx, access, key.accountId).catch(async (error: unknown) => {
      if (!hasCode(error, status.NOT_FOUND)) throw error;
      // Either a remaining bucket is missing, or the account is already revoked.
      await setAdditionalBuckets(ctx, { ...access, additionalBuckets: [] }, key.accountId).catch(
        (again: unknown) => {
          if (!hasCode(again, status.NOT_FOUND)) throw again;
        },
      );
    });
  }
  return keys.map((key) => limitedTo(key, buckets));
}

function limitedTo(key: WaitingAccount, buckets: readonly string[]): WaitingAccount {
  const additionalBuckets = key.additionalBuckets?.filter(({ bucketId }) => buckets.includes(bucketId));
  return additionalBuckets === undefined ? key : { ...key, additionalBuckets };
}

/** The driver replaces a key's whole list, so guessing a list that release 0.4.0 did not store could widen it. */
function requireKnownBuckets(
  inputs: AccessInputs,
  keys: readonly WaitingAccount[],
  before: readonly string[],
): void {
  const key = keys.find(({ additionalBuckets }) => additionalBuckets === undefined);
  const removed = before.find((id) => !bucketsOf(inputs).includes(id));
  if (key === undefined || removed === undefined) return;
  throw new CosiError(
    "OldKeyHeld",
    `Bucket ${removed} cannot be removed from access ${inputs.logicalName} yet, because the old account ` +
      `${key.accountId} would keep its rights on it. Remove the bucket after that account's overlap, or set ` +
      "rotation.overlapHours to 0 to revoke the account now.",
  );
}

/** The state entry as it was while the key was its current one. */
function accessOf(
  ctx: RunContext,
  stored: AccessOutputs,
  { name, accountId, terms, untracked }: WaitingAccount,
) {
  const { bucketId } = untracked ?? stored;
  const access = { ...stored, ...terms, bucketId, name, accountId, lineage: firstAccountOf(stored) ?? name };
  maskParameters(ctx, access);
  maskGranted(ctx, access);
  return access;
}

/** Keeps the list in the state of a failed resource. */
function listing(keys: KeyList<WaitingAccount>): (error: unknown) => never {
  return (error) => {
    throw withProperties(error, (properties) => withList(properties, keys));
  };
}

function withList<Outputs extends object>(
  given: Outputs,
  { waitingKeys, notes }: KeyList<WaitingAccount>,
): Outputs {
  const outputs = { ...given, ...notesOutput(notes) };
  if (waitingKeys.length === 0) return outputs;
  const parts = waitingKeys.map(({ terms, ...key }) => ({ key, terms }));
  return withFormatOfKeys({
    ...outputs,
    retiredAccounts: parts.map(({ key }) => key),
    __waitingTerms: secretOutput(Object.fromEntries(parts.map(({ key, terms }) => [key.name, terms]))),
  });
}

/** A refresh keeps the stored form, so that it reports no change. */
export function withSecretTerms(given: AccessOutputs): AccessOutputs {
  const { retiredAccounts, __waitingTerms } = given;
  const outputs = { ...given, ...notesOutput(notesIn(given)) };
  if (retiredAccounts === undefined) return outputs;
  return {
    ...outputs,
    retiredAccounts: retiredAccounts.map((key) =>
      key.terms ? { ...key, terms: secretOutput(key.terms) } : key,
    ),
    ...(__waitingTerms && { __waitingTerms: secretOutput(__waitingTerms) }),
  };
}
