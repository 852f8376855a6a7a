import { hasAccount } from "../../lifecycle/bucket-account";
import type { CheckFailures } from "../../pulumi/check-failures";
import type { RunContext } from "../../run/context";
import { gatherFacts } from "../../deletion/facts";
import { decideDeletion, deletesData, mayLoseData, storedFacts } from "../../deletion/decision";
import { CosiError } from "../../util/errors";
import { belowStack } from "../../util/type-token";
import { isBundledS3Driver } from "../driver/capabilities";
import { modelNamed } from "../model-registry";
import {
  byOption,
  dataProtectedMessage,
  lateRetainMessage,
  nameInUseMessage,
  replacedWhileMovingMessage,
} from "./plan-errors";
import { policyInput, warnOfEmptyReplacement, warnOfRetainInProgram } from "./retention";
import {
  isOwned,
  type BucketHistory,
  type BucketInputs,
  type BucketOutputs,
  type StoredBucket,
} from "./state";
import { declaresOtherAddress } from "./store-name";

/**
 * Rejects a replacement that would delete protected data or request the name of a retained bucket.
 *
 * @param replaces The inputs or the option that cause it.
 * @param isChecked False if the engine will delete the bucket along with a dependency, before it checks the new inputs.
 */
export function planReplacement(
  ctx: RunContext,
  olds: StoredBucket,
  news: BucketInputs,
  replaces: readonly string[],
  isChecked: boolean,
): void {
  const record = ctx.records.ofBucket(olds);
  const { name, bucketId, lostClaim = null } = olds;
  // An unconfirmed create may have produced a bucket that holds data by now.
  const mayExist = olds.nothingMade !== true;
  // A lost claim allows no separate update, so the program may set `protectData: false` in this one.
  const isWaived =
    news.protectData === false || ctx.records.ofBinding(olds.objects?.claim).protectData === false;
  const isLossAccepted = lostClaim !== null && isWaived && replaces.every((input) => input === "name");
  const decision = decideDeletion(
    gatherFacts(ctx, { stored: olds, bucket: olds }, { isReplaced: !isLossAccepted }),
  );
  // The new inputs can only reuse or adopt the bucket if they are checked before it is deleted.
  const createsAgain = isChecked && news.existingBucketId === undefined && !replaces.includes("driver");
  const isSameName = (createsAgain && record.nextName === name) || claimRequestsName(ctx, olds, replaces);
  const adoptsItself = isChecked && news.existingBucketId === bucketId;
  const losesData = mayExist && mayLoseData(decision) && !adoptsItself;
  if (decision.action === "reject")
    throw new CosiError("DataProtected", dataProtectedMessage(olds, replaces, { isSameName }));
  if (losesData && (isSameName || !isChecked || olds.objects !== undefined) && isRejectedAsMoving(ctx, olds))
    throw new CosiError("DataProtected", replacedWhileMovingMessage(olds, replaces));
  if (decision.reason === "program" && !adoptsItself) warnOfRetainInProgram(ctx, olds);
  if (mayExist && !losesData) {
    if (isSameName) throw new CosiError("BucketNameInUse", nameInUseMessage(olds, replaces));
    // A claim has no `nextName`, and gets its bucket back if an option replaces it under the same name.
    const mayReturn = replaces[0] === "replaceWith" || (replaces[0] === byOption && news.name === name);
    if (bucketId !== null && !mayReturn) warnOfEmptyReplacement(ctx, { ...olds, bucketId }, news);
  }
  if (!isChecked) ctx.records.plan(record, { deletedFirst: { name, losesData } });
}

/**
 * Predicts from the program's text that the delete of a replacement will be rejected, because the store moves in the same
 * update. Stopping in the preview keeps the bucket's keys, which Pulumi would revoke before that delete.
 */
function isRejectedAsMoving(ctx: RunContext, olds: StoredBucket): boolean {
  if (olds.bucketId === null || !declaresOtherAddress(olds.driver, ctx.drivers.current(olds.driver)))
    return false;
  const facts = gatherFacts(
    ctx,
    { stored: olds, bucket: olds },
    { store: "otherAddress", deletesFirst: true },
  );
  return decideDeletion(facts).reason === "moving";
}

/** False if the new bucket can be created while workloads still use the old one. Call it after the bucket's check. */
export function deletesFirst(
  ctx: RunContext,
  olds: BucketOutputs,
  news: BucketInputs,
  replaces: readonly string[],
): boolean {
  // A claim's objects have fixed names.
  if (olds.objects !== undefined || news.objects !== undefined) return true;
  const { existingBucketId } = news;
  const isSameName = (existingBucketId ?? ctx.records.ofBucket(olds).nextName) === olds.name;
  const isDeleted = deletesData(gatherFacts(ctx, { stored: olds, bucket: olds }));
  if (isSameName && existingBucketId === undefined) {
    // Another Driver for the same store may return the old bucket, which must not be deleted afterwards.
    if (!replaces.includes("driver") || (isDeleted && !canCompareStores(olds, news))) return true;
  }
  // Both resources would have an account for the same bucket.
  if (hasAccount(olds)) return isSameName || existingBucketId === olds.bucketId;
  // If the update failed in between, the old entry would stay in the state with a `Delete` that the program has revoked.
  const isReleased = deletesData(storedFacts(olds)) && !isDeleted;
  ctx.records.planSuccessor(olds, isReleased);
  return isReleased;
}

/** True if the old bucket's delete can ask the new driver whether it serves the same store. */
function canCompareStores(olds: BucketOutputs, { driver }: BucketInputs): boolean {
  return (
    olds.__store !== undefined && (isBundledS3Driver(driver) || driver.driverName === olds.driver.driverName)
  );
}

/**
 * Validates a bucket that is checked without its state, which the engine does for every replacement.
 *
 * A replacement by `replacementTrigger` or a similar option bypasses `diff`, but was checked with the state before.
 * `--replace` and `pulumi state taint` were not, and cannot be distinguished from a create.
 */
export function validateReplacement(
  ctx: RunContext,
  failures: CheckFailures,
  history: BucketHistory,
  news: BucketInputs,
  inputs: BucketInputs,
): void {
  const record = ctx.records.of(history);
  // After an alias, the record has the former name. It may be that of a bucket that is already retained.
  const candidates = record.deletedFirst === undefined && news.onDelete === "" ? ctx.records.all() : [record];
  const deleted = candidates.flatMap(({ deletedFirst }) => deletedFirst ?? []);
  ctx.records.plan(record, { deletedFirst: undefined });
  if (deleted[0] !== undefined && deleted.every(({ losesData }) => losesData) && record.policy === "Retain")
    failures.add(policyInput(news), lateRetainMessage(deleted[0].name, news), "DataProtected");

  const { stored: before, plan } = history;
  if (plan !== undefined || record.mayResume === true) return;
  // A change of Driver goes through `diff`.
  if (before?.name === undefined || before.driver.seed !== inputs.driver.seed) return;
  try {
    if (isOwned(before))
      planReplacement(ctx, { ...before, name: before.name, bucketId: before.name }, inputs, [byOption], true);
  } catch (error) {
    if (!(error instanceof CosiError)) throw error;
    failures.add("", error.detail, error.errorCode);
  }
}

/** True if a change to a claim replaces its bucket although `bucketName` stays the same. */
function claimRequestsName(
  ctx: RunContext,
  { objects, parent = "" }: StoredBucket,
  replaces: readonly string[],
): boolean {
  if (objects === undefined || replaces.some((cause) => ["driver", "replaceWith", byOption].includes(cause)))
    return false;
  return modelNamed(objects.model).requestsName?.(ctx, objects, belowStack(parent)) === true;
}
