// An access gains no rights on a bucket that has lost its ownership record, until the user confirms that bucket
// (DATA-018). The driver rejects every grant for such a bucket. This file repeats the grants that gain nothing, because
// a leaked key must stay replaceable.
import { accountNameOf } from "../../contracts/cosi-2020-07/account-name";
import { unrecordedBucketCause } from "../../contracts/driver-texts";
import { contractTerms } from "../../contracts/registry";
import { DriverError } from "../../driver/call/driver-error";
import { confirmationAdvice, revocationAdvice } from "../../driver/call/rejections";
import { storeScope, type StoreScope } from "../../driver/call/store-scope";
import type { RunContext } from "../../run/context";
import { identifyAccess } from "../../run/resource-id";
import { isNew } from "../../run/steps";
import type { AccessRecord, GrantedRights } from "../../run/access-records";
import { CosiError, withCode } from "../../util/errors";
import { containsUnknown, isUnknown } from "../../util/values";
import { isConfirmedNow, isUnconfirmed } from "../bucket/confirmation";
import { servesExtension } from "../driver/capabilities";
import { gainsRightsOn } from "../gained-rights";
import { accessLifecycle } from "../model-registry";
import { storeOf } from "../store/operation-guard";
import { askStore } from "../store/store-presence";
import { accessGuard } from "./access-guard";
import { retainedAccount } from "./existing-account";
import type { AccessInputs, CheckedInputs } from "./inputs";
import { keyIn } from "./login";
import { accountClient } from "./observation";
import type { AccessOutputs } from "./state";

/** The buckets and rights of a grant, and its Driver. */
export type Grant = GrantedRights & Pick<AccessInputs, "driver">;

/** Sends one call. The driver rejects it if one of these buckets has no record. */
type Send<Result> = (requiresRecord: readonly string[] | undefined) => Promise<Result>;

/** The buckets of a grant that must have their ownership record. */
export async function unconfirmedBuckets(ctx: RunContext, grant: Grant): Promise<string[] | undefined> {
  const { driver, bucketId, additionalBuckets = [] } = grant;
  if (contractTerms(driver).object !== "bucket") return undefined;
  const additional = isUnknown(additionalBuckets) ? [] : additionalBuckets.map((other) => other.bucketId);
  const unconfirmed: string[] = [];
  for (const id of [bucketId, ...additional]) {
    if (isUnknown(id) || isConfirmedNow(id)) continue;
    if (await requiresRecord(ctx, driver, id)) unconfirmed.push(id);
  }
  return unconfirmed.length === 0 ? undefined : unconfirmed;
}

async function requiresRecord(ctx: RunContext, driver: Grant["driver"], bucketId: string): Promise<boolean> {
  const known = ctx.bucketRecords.get(driver, bucketId);
  if (known?.requiresRecord !== undefined) return known.requiresRecord;
  if (known?.store === undefined && !servesExtension(ctx, driver)) return false;
  // The run has had no call for the bucket, because `--target` skips it or because another stack has it.
  // Such a run may never learn the stack's name. The Driver's seed shows that an entry is of this stack.
  const stored = (await ctx.state.readUnconfirmed())?.resourcesOfBucket(bucketId, driver.seed);
  // Without the state, nothing shows that the bucket is adopted or confirmed.
  if (stored === undefined) return true;
  return stored.length === 0 ? known?.ownership !== undefined : stored.some(isUnconfirmed);
}

/** The bucket for whose missing record the driver has rejected a call. */
export function unrecordedBucketIn(error: unknown): string | undefined {
  return error instanceof DriverError ? error.details.unrecordedBucket : undefined;
}

/** Sends a call, and repeats it without the requirement for each bucket on which `gainsNothing` says that it is safe. */
async function sendUnlessGaining<Result>(
  buckets: readonly string[] | undefined,
  send: Send<Result>,
  gainsNothing: (bucketId: string) => Promise<boolean>,
): Promise<Result> {
  try {
    return await send(buckets);
  } catch (error) {
    const bucketId = unrecordedBucketIn(error);
    if (bucketId === undefined || buckets?.includes(bucketId) !== true || !(await gainsNothing(bucketId)))
      throw error;
    return sendUnlessGaining(
      buckets.filter((id) => id !== bucketId),
      send,
      gainsNothing,
    );
  }
}

/** Sends a call that gives a new account its rights. On a bucket without a record, it may only succeed an old key. */
export async function grantingNewAccount<Result>(
  ctx: RunContext,
  inputs: AccessInputs,
  send: Send<Result>,
): Promise<Result> {
  return sendUnlessGaining(await unconfirmedBuckets(ctx, inputs), send, async (bucketId) => {
    const history = ctx.steps.of<AccessInputs, AccessOutputs>(identifyAccess(inputs));
    // A replacement that revokes first has checked the old key while that still worked.
    const { verifiedRights } = ctx.accesses.at(history);
    const olds = isNew(history) ? history.plan?.olds : undefined;
    const before = verifiedRights ?? olds;
    if (before === undefined || gainsRightsOn(bucketId, before, inputs)) return false;
    if (
      verifiedRights === undefined &&
      !(olds && (await keyHasItsRights(ctx, { ...olds, driver: inputs.driver })))
    )
      return false;
    const cause = unrecordedBucketCause(bucketId, "The stack's keys can open it");
    const text = `${cause}, and the new key gets no more rights than the old one. ${confirmationAdvice(bucketId)}`;
    ctx.log.warn("access", inputs.logicalName, withCode("RecordMissing", text));
    return true;
  });
}

/**
 * Sends a call that replaces the additional buckets of an existing account. That call rewrites all the account's rights,
 * so it would restore those that the account has lost on a bucket without a record. If the change only takes rights
 * away, they are then removed without such a rewrite.
 *
 * @param before The account with its present buckets.
 */
export async function changingBuckets(
  ctx: RunContext,
  before: AccessOutputs,
  after: AccessInputs,
  send: Send<unknown>,
): Promise<void> {
  const gains = (bucketId: string) => gainsRightsOn(bucketId, before, after);
  try {
    await sendUnlessGaining(
      await unconfirmedBuckets(ctx, after),
      send,
      async (bucketId) => !gains(bucketId) && (await keyStateIfIntact(ctx, before)) !== undefined,
    );
  } catch (error) {
    const { bucketId, additionalBuckets = [] } = after;
    const unrecorded = unrecordedBucketIn(error);
    if (unrecorded === undefined || additionalBuckets.some((other) => gains(other.bucketId))) throw error;
    const account = { bucketId, accountId: before.accountId ?? "", additionalBuckets };
    await accountClient(ctx, before, Infinity).repairAccount({
      ...account,
      removeExtraRights: true,
      resetKey: false,
    });
    const cause = unrecordedBucketCause(unrecorded, "The rights that the account has lost were not restored");
    ctx.log.warn(
      "access",
      after.logicalName,
      withCode("RecordMissing", `${cause}. ${confirmationAdvice(unrecorded)}`),
    );
  }
}

/**
 * Call before a replacement revokes the old key first.
 *
 * @param record The record of the new account, if the run connects it to the old one.
 * @throws CosiError `RecordMissing` if the new grant would be rejected.
 */
export async function requireGrantableAfterRevoke(
  ctx: RunContext,
  olds: AccessOutputs,
  next: Grant,
  record: AccessRecord | undefined,
): Promise<void> {
  if (olds.granted === null || containsUnknown(next.driver)) return;
  for (const bucketId of (await unconfirmedBuckets(ctx, next)) ?? []) {
    if (!(await lacksRecord(ctx, olds, next.driver, bucketId))) continue;
    const passes =
      record !== undefined &&
      !gainsRightsOn(bucketId, olds, next) &&
      (await keyHasItsRights(ctx, { ...olds, driver: next.driver }));
    if (!passes) throw notReplaced(olds, bucketId);
    record.expect({ verifiedRights: olds });
  }
}

/**
 * Call before revoking an account whose key the state lacks, in order to grant it again. That key may be in use, and
 * nothing shows which rights it has.
 *
 * @throws CosiError `RecordMissing` if the new grant would be rejected.
 */
export async function requireGrantableAgain(ctx: RunContext, inputs: CheckedInputs): Promise<void> {
  for (const bucketId of (await unconfirmedBuckets(ctx, inputs)) ?? [])
    if (await lacksRecord(ctx, inputs, inputs.driver, bucketId)) throw notReplaced(inputs, bucketId);
}

function notReplaced({ logicalName }: CheckedInputs, bucketId: string): CosiError {
  const outcome = `Access ${logicalName} was not replaced, because its new key would gain rights on that bucket`;
  const advice = `${confirmationAdvice(bucketId)} ${revocationAdvice}`;
  return new CosiError("RecordMissing", `${unrecordedBucketCause(bucketId, outcome)}. ${advice}`);
}

async function lacksRecord(
  ctx: RunContext,
  access: CheckedInputs,
  driver: Grant["driver"],
  bucketId: string,
): Promise<boolean> {
  const { store = storeOf(access), ownership } = ctx.bucketRecords.get(driver, bucketId) ?? {};
  if (store === undefined) return false;
  const scope: StoreScope = {
    expected: { ...store, bucketId, accountId: undefined },
    owners: { owners: ownership?.owners ?? [], buckets: [], account: false },
    ownersAreComplete: true,
  };
  await askStore(ctx, { ...access, driver, bucketId }, scope, "bucket").catch(async (error: unknown) => {
    // The driver asks with its own keys, which may not see a bucket that a class's keys have created.
    if (!(await usesKeysOfClass(ctx, access))) throw error;
  });
  return scope.record === "none";
}

/** A class of cosi-2020-07 can bring its own store keys. */
async function usesKeysOfClass(
  ctx: RunContext,
  { objects, parameters = {} }: CheckedInputs,
): Promise<boolean> {
  const secrets = objects && (await accessLifecycle(ctx, objects).driverSecrets(parameters));
  return Object.keys(secrets ?? {}).length > 0;
}

/** True if the store shows that the key still opens all its buckets as it was granted. */
async function keyHasItsRights(ctx: RunContext, access: AccessOutputs): Promise<boolean> {
  const key = access.granted === null ? undefined : await keyStateIfIntact(ctx, access);
  return key !== undefined && key !== "dead" && key !== "disabled";
}

/**
 * Asks the store whether the account has all the rights that it was granted.
 *
 * @returns The state of its key, or `undefined` if the account is missing or has lost a right.
 * @throws if the store cannot be asked.
 */
async function keyStateIfIntact(ctx: RunContext, access: AccessOutputs): Promise<string | undefined> {
  if (retainedAccount(access) !== undefined) return undefined;
  const { bucketId, granted, additionalBuckets = [] } = access;
  const scope = accessGuard(ctx).scopeOf(access);
  const accountId = await storeScope.run(scope, () => accountInStore(ctx, access));
  if (accountId === null) return undefined;
  const request = {
    bucketId,
    accountId,
    additionalBuckets,
    searchId: "",
    triesRights: false,
    ...keyIn(granted),
  };
  const { key, unrecorded, lostRights, rightsUnchecked } = await storeScope.run(scope, () =>
    accountClient(ctx, access, Infinity).inspectAccount(request),
  );
  // Roles, and the users of some stores, never report their rights. Their policies name a bucket by its name, so the
  // rights last as long as the account and its record.
  const isUnknownNow = rightsUnchecked?.isPermanent === false;
  return key === "missing" || unrecorded !== undefined || lostRights.length > 0 || isUnknownNow
    ? undefined
    : key;
}

/** The store's ID of an account. A grant of cosi-2020-07 does not return it, so it is looked up there. */
async function accountInStore(ctx: RunContext, access: AccessOutputs): Promise<string | null> {
  const { driver, bucketId, accountId } = access;
  if (driver.contract !== "cosi-2020-07" || accountId === null) return accountId;
  const { accounts } = await accountClient(ctx, access, Infinity).listAccounts({ accountIds: [] });
  return accounts.find(({ name }) => name === accountNameOf(bucketId, accountId))?.accountId ?? null;
}
