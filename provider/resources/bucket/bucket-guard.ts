import { storeScope } from "../../driver/call/store-scope";
import { dropsOnDelete } from "../../contracts/extension/database-settings";
import { emptiesOnDelete } from "../../contracts/extension/declared";
import { contractTerms } from "../../contracts/registry";
import { hasAccount } from "../../lifecycle/bucket-account";
import { withProperties } from "../../pulumi/failed";
import type { RunContext } from "../../run/context";
import type { StoreRecord } from "../../run/store-records";
import { CosiError } from "../../util/errors";
import { plain } from "../../util/values";
import {
  isReconfigured,
  ownershipOf,
  storeOf,
  OperationGuard,
  type Expectation,
} from "../store/operation-guard";
import { matchStore } from "../store/store-match";
import { findUrn, missingBucket, warnOfMissingBucket } from "./missing-bucket";
import { hasUniqueName } from "./naming";
import { warnOfLostRecord } from "./lost-record";
import { recordPolicy } from "./recorded-policy";
import { isOwned, type BucketInputs, type BucketOutputs } from "./state";

/** Makes every driver call of a bucket or database state which store and which owner it expects. */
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
  const { __policyUnrecorded: wasUnrecorded = false, ...current } = afterMove(olds, news);
  const { driver, deletionPolicy = "Retain" } = news;
  // A later step can fail and still store the new policy in the state. The store's record is written first, so that it
  // agrees.
  const isDue = wasUnrecorded || deletionPolicy !== olds.deletionPolicy;
  const outcome = isDue ? await recordPolicy(ctx, { ...olds, driver }, deletionPolicy) : undefined;
  if (outcome !== "unrecorded") return apply(ctx, current, news);
  // The store still says `Delete`, so an older state could delete the data. The mark makes the next update try again.
  const mark = { __policyUnrecorded: true };
  const { outs } = await apply(ctx, current, news).catch((error: unknown) => {
    throw withProperties(error, (properties) => ({ ...properties, ...mark }));
  });
  return outs === undefined ? {} : { outs: { ...outs, ...mark } };
}

/** Warns of a bucket that is missing, or that lacks its ownership record. Call in the guard's scope. */
export async function warnIfMissing(ctx: RunContext, olds: BucketOutputs | undefined): Promise<void> {
  if (olds !== undefined && isMissing()) warnOfMissingBucket(ctx, olds, await findUrn(ctx, olds));
  else if (olds !== undefined) warnOfLostRecord(ctx, olds);
}

/** Tells the bucket's accesses in this run which store and owners their grants must expect. */
export function publish(ctx: RunContext, bucket: BucketOutputs, { driver }: BucketInputs): StoreRecord {
  const { store, buckets } = expectation(bucket, undefined);
  const record = { store, ownership: buckets[0]?.[1] };
  if (bucket.bucketId !== null) ctx.bucketRecords.set(driver, bucket.bucketId, record);
  return record;
}

/**
 * Calls `publish` after a create or update. The owners also go into the outputs, for a run in which `--target` skips
 * the bucket.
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

/** @param olds Absent in a create. @param news Absent in a refresh and in a delete. */
function expectation(olds: BucketOutputs | undefined, news: BucketInputs | undefined): Expectation {
  // With cosi-2020-02, the resource also has an account, even if it adopts its bucket.
  const account = ownershipOf(olds, news, (bucket) => !isOwned(bucket) || hasUniqueName(bucket));
  const terms = { account, ...recordTerms(olds, news) };
  if (olds === undefined) return { ...terms, store: undefined, buckets: [], created: undefined };
  // During a transfer the bucket still has its former owner, so the guard must not expect ours. The transfer checks
  // that owner.
  const ownership = isOwned(olds) && !isTransfer(olds, news) ? account : undefined;
  return {
    ...terms,
    store: followsDriver(olds, news) ? undefined : storeOf(olds),
    buckets: olds.bucketId === null ? [] : [[olds.bucketId, ownership]],
    created: isOwned(olds) ? "bucket" : undefined,
    ...(news === undefined && { keepsObjects: !deletesContents(olds) }),
  };
}

/** The deletion policy that a create or a transfer writes to the store's record, and whether `protectData` applies to it. */
function recordTerms(olds: BucketOutputs | undefined, news: BucketInputs | undefined) {
  const isCreate = (olds?.bucketId ?? null) === null;
  return {
    policy: isCreate || isTransfer(olds, news) ? news && (news.deletionPolicy ?? "Retain") : undefined,
    // With `protectData`, the driver marks data that is older than its resource, so that a revert cannot delete it. A
    // transfer in an update needs no mark: its revert is another update, which deletes nothing.
    protectData: (isCreate || news === undefined) && (news ?? olds)?.protectData !== false,
  };
}

function isTransfer(olds: BucketOutputs | undefined, news: BucketInputs | undefined): boolean {
  return news?.takeOwnershipFrom !== undefined && news.takeOwnershipFrom !== olds?.takeOwnershipFrom;
}

function deletesContents(olds: BucketOutputs): boolean {
  return contractTerms(olds.driver).object === "bucket" ? emptiesOnDelete(olds) : dropsOnDelete(olds);
}

/**
 * True if a bucket follows its Driver to a new store without a check. An adopted bucket has no ownership record that could
 * prove the move, so it is exempt as long as the update writes nothing to it.
 */
function followsDriver(olds: BucketOutputs, news: BucketInputs | undefined): boolean {
  if (news === undefined || storeOf(olds) === undefined || isOwned(olds) || hasAccount(olds)) return false;
  const writes = olds.settings ?? olds.__managedSettings ?? news.settings ?? news.takeOwnershipFrom;
  return writes === undefined && isReconfigured(olds.driver, news.driver);
}

/** In another store, a bucket is treated like a restored one: it must exist, and all its settings are written. */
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
