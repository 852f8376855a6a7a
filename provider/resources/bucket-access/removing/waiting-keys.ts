// Stores, narrows and revokes the waiting keys of an access in direct mode. keys/waiting-list.ts chooses the keys.
import { status } from "@grpc/grpc-js";
import { hasCode } from "../../../driver/call/outcome";
import { notesIn, notesOutput } from "../../../keys/key-notes";
import { storeScope, type StoreScope } from "../../../driver/call/store-scope";
import { isOfLineage, isUnchecked } from "../../../keys/lineage";
import {
  confirmed,
  inheritWaitingKeys,
  updateWaitingKeys,
  type KeyCall,
  type KeyList,
  type Revoker,
} from "../../../keys/waiting-list";
import { withProperties } from "../../../pulumi/failed";
import { maskParameters } from "../../../pulumi/secret-input";
import { firstAccountOf } from "../../../run/resource-id";
import type { RunContext } from "../../../run/context";
import { CosiError } from "../../../util/errors";
import { plain, secretOutput } from "../../../util/values";
import { tryStore } from "../../store/store-presence";
import { accessLifecycle } from "../../model-registry";
import { isUsedElsewhere, sendRevoke, setAdditionalBuckets } from "../calls";
import { openRoleFinder } from "../checking/existing-role";
import { nameUntracked, waitingKeyOf, warnOfAccess, warnOfEndedRestrictions } from "../checking/findings";
import { maskGranted } from "../granting/granted-secrets";
import type { AccessInputs } from "../inputs";
import { isSameLogin, loginOf } from "../credentials/login";
import { findRevoked, findUntracked, inspectAccount, recordedLineage } from "../checking/observation";
import { revokeWaitingTokens } from "../granting/renewal";
import { accountOf, bucketsOf } from "../granting/replacement";
import type { AccessOutputs, WaitingAccount } from "../state";
import type { AccessRecord } from "../../../run/access-records";
import { firstOfFamily } from "../../../contracts/traits";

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
  // Some drivers answer a new grant with the old account or the old key. That key is current, and must not be listed.
  const { accountId, granted } = plain(created.outs) as AccessOutputs;
  const isSameKey = isSameLogin(replaced?.credentials?.login ?? [], loginOf(granted));
  const isOther = (old: WaitingAccount) =>
    old.accountId !== accountId && !(isSameKey && old.name === replaced?.name);
  const others = keys.filter(isOther);
  announce(others);
  // The list already omits the additional buckets that the access has lost. The delete of the old entry removes the keys'
  // rights on those buckets, after the workloads have rolled out.
  const waitingKeys = others.map((key) => limitedTo(key, account.buckets));
  const stored = {
    waitingKeys,
    notes: notes && { ...notes, unlisted: notes.unlisted.filter(({ key }) => isOther(key)) },
  };
  return { ...created, outs: list(account.record, created.outs, stored) };
}

/** Revokes the waiting keys that are no longer needed, runs the update, and lists the remaining keys in its outputs. */
export async function revokingDueKeys(
  ctx: RunContext,
  olds: AccessOutputs,
  news: AccessInputs,
  update: () => Promise<{ outs?: AccessOutputs }>,
): Promise<{ outs?: AccessOutputs }> {
  // The Driver's address or credentials may have changed, so the calls use the program's settings.
  const stored = { ...olds, driver: news.driver };
  const account = { ...accountOf(ctx, olds), rotation: news.rotation };
  const { waitingKeys: kept, notes } = await updateWaitingKeys(ctx, account, revokerOf(ctx, stored));
  requireKnownBuckets(news, kept, account.buckets);
  const remaining = { waitingKeys: await narrowWaitingKeys(ctx, stored, kept, bucketsOf(news)), notes };
  const { outs } = await update().catch(listing(remaining));
  return outs === undefined ? {} : { outs: list(account.record, outs, remaining) };
}

/**
 * When an access is removed, adds the accounts of its lineage that the store has and the state lacks to the keys to revoke.
 * After the removal, no run would look for those accounts again.
 */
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

/**
 * True if the new grant asks for an account that a refresh has listed as untracked. That happens to a role after a killed
 * run or the import of an older state, and makes the role current again. A new key always gets an unused name.
 */
function isRequestedAgain({ name, untracked }: WaitingAccount, requested: string | undefined): boolean {
  return untracked !== undefined && name === requested;
}

/** Adds the keys to the outputs, and to the run's record, where the delete of the old entry looks them up. */
function list(record: AccessRecord, outputs: AccessOutputs, keys: KeyList<WaitingAccount>): AccessOutputs {
  record.use(record.current && { ...record.current, ...keys });
  return withList(outputs, keys);
}

/** @param stored The state entry that lists the keys. */
export function revokerOf(ctx: RunContext, stored: AccessOutputs): Revoker<WaitingAccount> {
  return (key) => {
    const { name, accountId, terms, untracked } = key;
    const access = accessOf(ctx, stored, key);
    return {
      observed: { shared: isUsedElsewhere(ctx, access, accountId) },
      isGone: () => isAccountGone(ctx, access),
      findOpenRole: openRoleFinder(ctx, access),
      async send(permit) {
        // The refresh that found an untracked account may be days old. Another access can have been granted an account of
        // the same name since, so the record is read again.
        const lineage = untracked && (await recordedLineage(ctx, stored, accountId));
        if (lineage !== undefined && lineage !== untracked?.lineage) {
          const text = `Account ${accountId} has another record now, and was not revoked.`;
          warnOfAccess(ctx, stored, "UntrackedKey", text);
          return;
        }
        const lifecycle = stored.objects && accessLifecycle(ctx, stored.objects);
        await revokeWaitingTokens(ctx, access, key);
        await lifecycle?.markRevokeSent({ name });
        const { issued, contract: __grantedWith = firstOfFamily(stored.driver.contract) } = terms;
        // An earlier run may have revoked the key, so NOT_FOUND counts as success.
        await sendRevoke(permit, ctx, access, { accountId, issued, __grantedWith }, { earlierAttempt: true });
        await lifecycle?.markRevoked({ name });
      },
    };
  };
}

/**
 * Whether the store that the state records lacks the account. Only the bundled drivers can answer. Any other result,
 * including a failed call, gives `undefined`.
 */
export async function isAccountGone(ctx: RunContext, access: AccessOutputs): Promise<boolean | undefined> {
  const outer = storeScope.getStore();
  const { bucketId, accountId } = access;
  if (outer?.expected === undefined || accountId === null || outer.returnedFrom !== undefined)
    return undefined;
  const { owners, ownersAreComplete } = outer;
  const scope: StoreScope = {
    expected: { ...outer.expected, bucketId, accountId },
    owners,
    ownersAreComplete,
  };
  await tryStore(ctx, access, scope, "account");
  const { presence = "unproven", formerStore } = scope;
  return presence === "unknown" || presence === "unproven" || formerStore !== undefined
    ? undefined
    : presence === "missing";
}

/**
 * Removes the waiting keys' rights on additional buckets that the access no longer has. Such a bucket can be deleted next,
 * and a key's policy would then give access to any later bucket of that name.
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
    await setAdditionalBuckets(ctx, access, { ...before, granted: null }).catch(async (error: unknown) => {
      if (!hasCode(error, status.NOT_FOUND)) throw error;
      // Either a remaining bucket is missing, or the account is already revoked.
      await setAdditionalBuckets(
        ctx,
        { ...access, additionalBuckets: [] },
        { ...before, granted: null },
      ).catch((again: unknown) => {
        if (!hasCode(again, status.NOT_FOUND)) throw again;
      });
    });
  }
  return keys.map((key) => limitedTo(key, buckets));
}

function limitedTo(key: WaitingAccount, buckets: readonly string[]): WaitingAccount {
  const additionalBuckets = key.additionalBuckets?.filter(({ bucketId }) => buckets.includes(bucketId));
  return additionalBuckets === undefined ? key : { ...key, additionalBuckets };
}

/**
 * Release 0.4.0 did not store the additional buckets of a waiting key. The driver can only replace a key's whole list, and
 * a guessed list could give the key new rights. So no bucket can be removed while such a key waits.
 */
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

/** Returns an error handler that adds the keys to the partial state of a failed operation, so that they stay tracked. */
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
  return {
    ...outputs,
    retiredAccounts: parts.map(({ key }) => key),
    __waitingTerms: secretOutput(Object.fromEntries(parts.map(({ key, terms }) => [key.name, terms]))),
  };
}

/**
 * Call in a refresh. No update checks a provisional key that is recorded as revoked, but a restored store can have its
 * account again. It then becomes an ordinary waiting key.
 */
export async function withConfirmedKeys(ctx: RunContext, outputs: AccessOutputs): Promise<AccessOutputs> {
  const { retiredAccounts = [] } = outputs;
  if (
    !retiredAccounts.some(({ isProvisional }) => isProvisional) ||
    storeScope.getStore()?.presence !== "present"
  )
    return outputs;
  const revoked = await findRevoked(ctx, outputs);
  if (isUnchecked(revoked)) return outputs;
  return {
    ...outputs,
    retiredAccounts: retiredAccounts.map((key) => (revoked.includes(key.accountId) ? key : confirmed(key))),
  };
}

/**
 * Marks the secret fields of the waiting keys as secret again after a read. It keeps the layout of the release that wrote
 * them, so that a refresh reports no change.
 */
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
