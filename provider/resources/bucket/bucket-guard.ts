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

/** Guards the calls of a bucket or deployment with its record. */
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
  apply: (current: BucketOutputs) => Promise<{ outs?: BucketOutputs }>,
): Promise<{ outs?: BucketOutputs }> {
  if (isMissing()) throw missingBucket(olds, await findUrn(ctx, olds));
  const { __policyUnrecorded: wasUnrecorded = false, ...current } = afterMove(olds, news);
  const { driver, deletionPolicy = "Retain" } = news;
  // The policy comes first, because a later step can fail and still store the new policy in the state.
  const isDue = wasUnrecorded || deletionPolicy !== olds.deletionPolicy;
  const outcome = isDue ? await recordPolicy(ctx, { ...olds, driver }, deletionPolicy) : undefined;
  if (outcome !== "unrecorded") return apply(current);
  // The store still says `Delete`, so an older state could delete the data. The mark makes the next update try again.
  const mark = { __policyUnrecorded: true };
  const { outs } = await apply(current).catch((error: unknown) => {
    throw withProperties(error, (properties) => ({ ...properties, ...mark }));
  });
  return outs === undefined ? {} : { outs: { ...outs, ...mark } };
}

/** Warns of a bucket that is missing, or that lacks its ownership record. Call in the guard's scope. */
export async function warnIfMissing(ctx: RunContext, olds: BucketOutputs | undefined): Promise<void> {
  if (olds !== undefined && isMissing()) warnOfMissingBucket(ctx, olds, await findUrn(ctx, olds));
  else if (olds !== undefined) warnOfLostRecord(ctx, olds);
}

/** Publishes the record of a bucket for the grants of its accesses. */
export function publish(ctx: RunContext, bucket: BucketOutputs, { driver }: BucketInputs): StoreRecord {
  const { store, buckets } = expectation(bucket, undefined);
  const record = { store, ownership: buckets[0]?.[1] };
  if (bucket.bucketId !== null) ctx.bucketRecords.set(driver, bucket.bucketId, record);
  return record;
}

/** Publishes the result of a create or update, and adds its owners to the outputs. See `bucketRecordInput`. */
export function published<Result extends { outs?: BucketOutputs }>(
  ctx: RunContext,
  result: Result,
  news: BucketInputs,
): Result {
  if (result.outs === undefined) return result;
  const { store, ownership } = publish(ctx, plain(result.outs) as BucketOutputs, news);
  // A driver that reports no store records no owner either.
  return store && ownership ? { ...result, outs: { ...result.outs, __ownership: ownership } } : result;
}

function isMissing(): boolean {
  return storeScope.getStore()?.presence === "missing";
}

function expectation(olds: BucketOutputs | undefined, news: BucketInputs | undefined): Expectation {
  // With cosi-2020-02, the resource also has an account, even if it adopts its bucket.
  const account = ownershipOf(olds, news, (bucket) => !isOwned(bucket) || hasUniqueName(bucket));
  const bucketId = olds?.bucketId ?? null;
  // The transfer itself names the owner that it expects.
  const isTransfer =
    news?.takeOwnershipFrom !== undefined && news.takeOwnershipFrom !== olds?.takeOwnershipFrom;
  return {
    store: olds === undefined || followsDriver(olds, news) ? undefined : storeOf(olds),
    buckets:
      olds === undefined || bucketId === null
        ? []
        : [[bucketId, isOwned(olds) && !isTransfer ? account : undefined]],
    account,
    created: olds !== undefined && isOwned(olds) ? "bucket" : undefined,
    policy: bucketId === null || isTransfer ? news && (news.deletionPolicy ?? "Retain") : undefined,
    // The revert of a transfer in place is an update, which deletes nothing.
    protectData: (bucketId === null || news === undefined) && (news ?? olds)?.protectData !== false,
    ...(olds !== undefined && news === undefined && { keepsObjects: !deletesContents(olds) }),
  };
}

function deletesContents(olds: BucketOutputs): boolean {
  return contractTerms(olds.driver).object === "bucket" ? emptiesOnDelete(olds) : dropsOnDelete(olds);
}

/** An adopted bucket cannot prove a move. If the update writes nothing to it, it follows its Driver's new settings. */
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
