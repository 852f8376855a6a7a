import { storeScope } from "../../../driver/call/store-scope";
import { dropsOnDelete } from "../../../contracts/extension/database-settings";
import { emptiesOnDelete } from "../../../contracts/extension/declared";
import { contractTerms } from "../../../contracts/registry";
import { hasAccount } from "../../../lifecycle/bucket-account";
import { withProperties } from "../../../pulumi/failed";
import type { RunContext } from "../../../run/context";
import type { StoreRecord } from "../../../run/store-records";
import { CosiError } from "../../../util/errors";
import { plain } from "../../../util/values";
import { isUnconfirmed } from "../../missing-record/decision";
import {
  isReconfigured,
  ownershipOf,
  storeOf,
  OperationGuard,
  type Expectation,
} from "../../store/operation-guard";
import { matchStore } from "../../store/store-match";
import { isBeingConfirmed, warnOfNeedlessConfirmation } from "./confirmation";
import { findUrn, missingBucket, warnOfMissingBucket } from "./missing-bucket";
import { hasUniqueName } from "../planning/naming";
import { warnOfLostRecord } from "./lost-record";
import { recordPolicy } from "./recorded-policy";
import { isOwned, type BucketInputs, type BucketOutputs } from "../state";

/**
 * Creates the guard for buckets and databases. Within the guard's scope, each driver call carries the expected store
 * and owner, so that the driver can reject a call that would reach another store or another stack's bucket.
 */
export function bucketGuard(ctx: RunContext) {
  return new OperationGuard(ctx, expectation);
}

/**
 * Runs an update in the guard's scope: checks that the bucket exists, records its policy, and then calls `apply`.
 *
 * @param apply Receives the state from which the update continues.
 */
export async function updateInStore(
  ctx: RunContext,
  olds: BucketOutputs,
  news: BucketInputs,
  apply: (ctx: RunContext, current: BucketOutputs, news: BucketInputs) => Promise<{ outs?: BucketOutputs }>,
): Promise<{ outs?: BucketOutputs }> {
  if (isMissing()) throw missingBucket(olds, await findUrn(ctx, olds));
  warnOfNeedlessConfirmation(ctx, olds);
  const { __policyUnrecorded: wasUnrecorded = false, ...current } = afterMove(olds, news);
  const { driver, deletionPolicy = "Retain" } = news;
  // A changed deletion policy is written to the store before `apply`. If `apply` fails, the state can still get the new
  // policy, and the store's ownership record must then have it too.
  const isDue = wasUnrecorded || deletionPolicy !== olds.deletionPolicy;
  const outcome = isDue ? await recordPolicy(ctx, { ...olds, driver }, deletionPolicy) : undefined;
  if (outcome !== "unrecorded") return apply(ctx, current, news);
  // The store could not record `Retain` and still says `Delete`, so a destroy from an older state could delete the
  // data. `__policyUnrecorded` makes the next update write the policy again, whether `apply` succeeds or fails.
  const mark = { __policyUnrecorded: true };
  const { outs } = await apply(ctx, current, news).catch((error: unknown) => {
    throw withProperties(error, (properties) => ({ ...properties, ...mark }));
  });
  return outs === undefined ? {} : { outs: { ...outs, ...mark } };
}

/** Warns of a bucket that is missing, or that lacks its ownership record. Call in the guard's scope. */
export async function warnIfMissing(ctx: RunContext, olds: BucketOutputs | undefined): Promise<void> {
  if (olds !== undefined && isMissing())
    warnOfMissingBucket(ctx, olds, await findUrn(ctx, olds), await ctx.state.readUnconfirmed());
  else if (olds !== undefined) warnOfLostRecord(ctx, olds);
}

/**
 * Records the bucket's store and owners in the run context. The grants of the bucket's accesses read them there, so
 * that the driver can reject a grant in another store or for another stack's bucket.
 */
export function publish(ctx: RunContext, bucket: BucketOutputs, { driver }: BucketInputs): StoreRecord {
  const { store, buckets } = expectation(bucket, undefined);
  // A bucket that this run has created is the stack's own, even if the store does not return its record yet.
  const { createdBy, isDoubted = false } = ctx.records.bucketByName(driver, bucket.name);
  const isNew = createdBy !== undefined && !isDoubted;
  const record = {
    store,
    ownership: buckets[0]?.[1],
    isAdopted: !isOwned(bucket),
    requiresRecord: isUnconfirmed(bucket) && !isNew,
  };
  if (bucket.__recreatedAt !== undefined)
    ctx.records.noteRecreation({ ...bucket, driver }, bucket.__recreatedAt);
  if (bucket.bucketId !== null) ctx.bucketRecords.set(driver, bucket.bucketId, record);
  return record;
}

/**
 * Calls `publish` after a create or update, and adds the bucket's owners to the outputs. The bucket's accesses read the
 * owners from those outputs in a later run in which `--target` skips the bucket.
 */
export function published<Result extends { outs?: BucketOutputs }>(
  ctx: RunContext,
  result: Result,
  news: BucketInputs,
): Result {
  if (result.outs === undefined) return result;
  const { store, ownership } = publish(ctx, plain(result.outs) as BucketOutputs, news);
  // Only a driver that reports its store records an owner, so any other bucket gets no `__ownership`.
  return store && ownership ? { ...result, outs: { ...result.outs, __ownership: ownership } } : result;
}

function isMissing(): boolean {
  return storeScope.getStore()?.presence === "missing";
}

/**
 * The store and the owners that the driver must find during one operation.
 *
 * @param olds Absent in a create.
 * @param news Absent in a refresh and in a delete.
 */
function expectation(olds: BucketOutputs | undefined, news: BucketInputs | undefined): Expectation {
  // `account` holds the owners that this resource may have had. It is needed even for an adopted bucket, because with
  // cosi-2020-02 the resource still owns the bucket's account.
  const account = ownershipOf(olds, news, (bucket) => !isOwned(bucket) || hasUniqueName(bucket));
  const terms = { account, ...recordTerms(olds, news) };
  if (olds === undefined) return { ...terms, store: undefined, buckets: [], created: undefined };
  // While `takeOwnershipFrom` is being applied, the bucket still has its former owner, so the guard must not expect
  // this stack as the owner. `takeOwnership` checks the former owner instead.
  const ownership = isOwned(olds) && !isTransfer(olds, news) ? account : undefined;
  return {
    ...terms,
    store: followsDriver(olds, news) ? undefined : storeOf(olds),
    buckets: olds.bucketId === null ? [] : [[olds.bucketId, ownership]],
    created: isOwned(olds) ? "bucket" : undefined,
    confirms: news !== undefined && contractTerms(olds.driver).object === "bucket" && isBeingConfirmed(olds),
    ...(news === undefined && { keepsObjects: !deletesContents(olds) }),
  };
}

/**
 * The values for the store's ownership record: the deletion policy, which only a create or a transfer of ownership
 * writes here, and the `protectData` flag.
 */
function recordTerms(olds: BucketOutputs | undefined, news: BucketInputs | undefined) {
  const isCreate = (olds?.bucketId ?? null) === null;
  return {
    policy: isCreate || isTransfer(olds, news) ? news && (news.deletionPolicy ?? "Retain") : undefined,
    // A create can return a bucket that already has data. Reverting the program would then delete the resource, and
    // that data with it. With `protectData`, the driver marks such a bucket in the create and checks the mark in the
    // delete. An update needs no mark, even if it takes ownership: its revert is another update, which deletes nothing.
    protectData: (isCreate || news === undefined) && (news ?? olds)?.protectData !== false,
  };
}

/** True if the create or update applies `takeOwnershipFrom`. */
export function isTransfer(olds: BucketOutputs | undefined, news: BucketInputs | undefined): boolean {
  return news?.takeOwnershipFrom !== undefined && news.takeOwnershipFrom !== olds?.takeOwnershipFrom;
}

function deletesContents(olds: BucketOutputs): boolean {
  return contractTerms(olds.driver).object === "bucket" ? emptiesOnDelete(olds) : dropsOnDelete(olds);
}

/**
 * True if the Driver's store settings have changed, and this adopted bucket may switch to the new store without a
 * comparison of the two stores. An adopted bucket has no ownership record of this stack that could prove the move. The
 * switch is allowed only if the update writes neither settings nor an owner to the bucket.
 */
function followsDriver(olds: BucketOutputs, news: BucketInputs | undefined): boolean {
  if (news === undefined || storeOf(olds) === undefined || isOwned(olds) || hasAccount(olds)) return false;
  const writes = olds.settings ?? olds.__managedSettings ?? news.settings ?? news.takeOwnershipFrom;
  return writes === undefined && isReconfigured(olds.driver, news.driver);
}

/**
 * The state from which an update continues. If the Driver now reaches another store, it sets `bucketMissing`, which
 * makes the update verify that the bucket exists there and write all its settings again.
 */
function afterMove(olds: BucketOutputs, news: BucketInputs): BucketOutputs {
  if (followsDriver(olds, news)) return { ...olds, bucketMissing: true };
  const scope = storeScope.getStore();
  const match = scope && matchStore(scope);
  if (match === undefined || match === "same") return olds;
  if (match === "noRecord" && scope?.expected?.accountId !== undefined) {
    throw new CosiError(
      "WrongStore",
      `Bucket ${olds.name} cannot move to a store without its account, because the contract ${olds.driver.contract} ` +
        "issues credentials only at creation. Restore the Driver's settings. Then add a Driver for the new store, and adopt the copy there.",
    );
  }
  return { ...olds, bucketMissing: true };
}
