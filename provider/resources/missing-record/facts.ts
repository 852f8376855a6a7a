// Gathers the facts for `decision.ts` from the run, the state and the store.
import { accountNameOf } from "../../contracts/cosi-2020-07/account-name";
import { hasTrait } from "../../contracts/traits";
import { storeScope, type StoreScope } from "../../driver/call/store-scope";
import type { GrantedRights } from "../../run/access-records";
import type { RunContext } from "../../run/context";
import { isConfirmedNow } from "../bucket/checking/confirmation";
import { accessGuard } from "../bucket-access/checking/access-guard";
import { retainedAccount } from "../bucket-access/adopting/existing-account";
import type { AccessInputs, CheckedInputs } from "../bucket-access/inputs";
import { keyIn } from "../bucket-access/credentials/login";
import { accountClient } from "../bucket-access/checking/observation";
import type { AccessOutputs } from "../bucket-access/state";
import { servesExtension } from "../driver/capabilities";
import { gainsRightsOn } from "../gained-rights";
import { accessLifecycle } from "../model-registry";
import { storeOf } from "../store/operation-guard";
import { askStore } from "../store/store-presence";
import type { AccountFacts, BucketFacts, GrantFacts } from "./decision";

/** The buckets and rights of a grant, and its Driver. */
export type Grant = GrantedRights & Pick<AccessInputs, "driver">;

/** The facts about one bucket of a grant. The state is read only if the run knows too little. */
export async function bucketFacts(
  ctx: RunContext,
  driver: Grant["driver"],
  bucketId: string,
): Promise<BucketFacts> {
  if (isConfirmedNow(bucketId)) return { source: "confirmation" };
  const known = ctx.bucketRecords.get(driver, bucketId);
  if (known?.requiresRecord !== undefined) return { source: "run", requiresRecord: known.requiresRecord };
  if (known?.store === undefined && !servesExtension(ctx, driver)) return { source: "otherDriver" };
  // Such a run may never learn the stack's name. The Driver's seed shows that an entry is of this stack.
  const entries = (await ctx.state.readUnconfirmed())?.resourcesOfBucket(bucketId, driver.seed) ?? "unknown";
  return { source: "state", entries, hasOwner: known?.ownership !== undefined };
}

/** The account that a new one succeeds. */
export interface Predecessor {
  /** Its state. Absent for a new access, and under `--replace`. */
  readonly olds?: AccessOutputs | undefined;
  /** Its rights, if the run has checked them before it revoked the account. */
  readonly verifiedRights?: GrantedRights | undefined;
}

/** The facts about a new account. The store is asked only if its answer matters. @throws if that fails. */
export async function newAccountFacts(
  ctx: RunContext,
  bucketId: string,
  { olds, verifiedRights }: Predecessor,
  next: Grant,
): Promise<GrantFacts> {
  const before = verifiedRights ?? olds;
  const gainsRights = before === undefined || gainsRightsOn(bucketId, before, next);
  const facts = { change: "newAccount", gainsRights } as const;
  if (verifiedRights !== undefined) return { ...facts, account: "verified" };
  if (gainsRights || !olds?.granted) return facts;
  return { ...facts, account: await accountFacts(ctx, { ...olds, driver: next.driver }) };
}

/** Like {@link newAccountFacts}, for a change of an account's additional buckets. */
export async function bucketChangeFacts(
  ctx: RunContext,
  bucketId: string,
  before: AccessOutputs,
  after: Grant,
): Promise<GrantFacts> {
  const gains = (id: string) => gainsRightsOn(id, before, after);
  return {
    change: "buckets",
    gainsRights: gains(bucketId),
    gainsOnAdditional: (after.additionalBuckets ?? []).some((other) => gains(other.bucketId)),
    account: gains(bucketId) ? undefined : await accountFacts(ctx, before),
  };
}

/** Has the store compare an account with the rights that it was granted. */
async function accountFacts(ctx: RunContext, access: AccessOutputs): Promise<AccountFacts | undefined> {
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
  return storeScope.run(scope, () => accountClient(ctx, access, Infinity).inspectAccount(request));
}

/** The store's ID of an account. A grant of cosi-2020-07 does not return it, so it is looked up there. */
async function accountInStore(ctx: RunContext, access: AccessOutputs): Promise<string | null> {
  const { driver, bucketId, accountId } = access;
  if (!hasTrait(driver, "hidesAccountIds") || accountId === null) return accountId;
  const { accounts } = await accountClient(ctx, access, Infinity).listAccounts({ accountIds: [] });
  return accounts.find(({ name }) => name === accountNameOf(bucketId, accountId))?.accountId ?? null;
}

/** Asks the store whether it has the bucket without a record, so that a grant would be rejected. */
export async function lacksRecord(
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
