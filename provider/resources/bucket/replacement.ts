import type { CheckFailures } from "../../pulumi/check-failures";
import type { RunContext } from "../../run/context";
import { decideDeletion, mayLoseData } from "../../util/deletion-decision";
import { CosiError } from "../../util/errors";
import { byOption, dataProtectedMessage, lateRetainMessage, nameInUseMessage } from "./plan-errors";
import { deletionFacts, policyInput, warnOfEmptyReplacement, warnOfRetainInProgram } from "./retention";
import { storedFacts, type BucketInputs, type BucketOutputs } from "./state";

/**
 * Rejects a replacement that would delete protected data or request the name of a retained bucket.
 *
 * @param replaces The inputs or the option that cause it.
 * @param isChecked False if the engine will delete the bucket along with a dependency, before it checks the new inputs.
 */
export function planReplacement(
  ctx: RunContext,
  olds: BucketOutputs,
  news: BucketInputs,
  replaces: readonly string[],
  isChecked: boolean,
): void {
  const record = ctx.records.ofState(olds);
  // An unconfirmed create may have produced a bucket that holds data by now.
  const mayExist = olds.nothingMade !== true;
  const decision = decideDeletion({
    ...deletionFacts(ctx, olds),
    protectedReplacement: mayExist && olds.protectData && !isLossAccepted(ctx, olds, news, replaces),
  });
  // Claims derive their names from UIDs, and have no `nextName`.
  const isSameName =
    isChecked &&
    record.nextName === olds.name &&
    news.existingBucketId === undefined &&
    !replaces.includes("driver");
  if (decision.action === "reject")
    throw new CosiError("DataProtected", dataProtectedMessage(olds, replaces, isSameName));
  // The new inputs can only adopt the bucket if they are checked before it is deleted.
  const losesData =
    mayExist && mayLoseData(decision) && !(isChecked && news.existingBucketId === olds.bucketId);
  if (decision.reason === "program") warnOfRetainInProgram(ctx, olds);
  if (mayExist && !losesData) {
    if (isSameName) throw new CosiError("BucketNameInUse", nameInUseMessage(olds, replaces));
    if (olds.bucketId !== null && !replaces.includes("replaceWith"))
      warnOfEmptyReplacement(ctx, { ...olds, bucketId: olds.bucketId }, news);
  }
  if (!isChecked) record.deletedFirst = { name: olds.name, losesData };
  record.isApproved = !replaces.includes("replaceWith");
}

/** True if the program replaces a lost claim and sets `protectData: false` in the same update. */
function isLossAccepted(
  ctx: RunContext,
  { lostClaim = null, objects }: BucketOutputs,
  { protectData }: BucketInputs,
  replaces: readonly string[],
): boolean {
  const unprotected = protectData === false || ctx.records.ofBinding(objects?.claim).protectData === false;
  return lostClaim !== null && unprotected && replaces.every((property) => property === "name");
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
  news: BucketInputs,
  inputs: BucketInputs,
): void {
  const record = ctx.records.ofProgram(news);
  const { policy: program, isApproved = false } = record;
  // After an alias, the record has the former name. It may be that of a bucket that is already retained.
  const candidates = record.deletedFirst === undefined && news.onDelete === "" ? ctx.records.all() : [record];
  const deleted = candidates.flatMap(({ deletedFirst }) => deletedFirst ?? []);
  record.deletedFirst = undefined;
  if (deleted[0] !== undefined && deleted.every(({ losesData }) => losesData) && program === "Retain")
    failures.add(policyInput(news), lateRetainMessage(deleted[0].name, news), "DataProtected");

  const before: BucketInputs | undefined = record.stored;
  // A change of Driver goes through `diff`.
  if (isApproved || before?.name === undefined || before.driver.seed !== inputs.driver.seed) return;
  const { name, protectData = true } = before;
  const decision = decideDeletion({ ...storedFacts(before), program, protectedReplacement: protectData });
  const entry = { ...before, name, bucketId: name };
  const isSameName = inputs.name === name && inputs.existingBucketId === undefined;
  if (decision.action === "reject") {
    failures.add("", dataProtectedMessage(entry, [byOption], isSameName), "DataProtected");
  } else if (!mayLoseData(decision) && decision.reason !== "adopted") {
    if (!isSameName) warnOfEmptyReplacement(ctx, entry, inputs);
    else if (inputs.objects === undefined)
      failures.add("", nameInUseMessage(entry, [byOption]), "BucketNameInUse");
  }
}
