import { status } from "@grpc/grpc-js";
import type { Presence } from "../../contracts/metadata";
import { contractTerms, propertyName } from "../../contracts/registry";
import { hasCode, outcomeIsUnknown } from "../../driver/call/outcome";
import { hasAccount, rememberAccount } from "../../lifecycle/bucket-account";
import type { BucketLifecycle } from "../../lifecycle/bucket-lifecycle";
import { rejectDeletionByRevert } from "../../pulumi/reverted-rename";
import { maskParameters } from "../../pulumi/secret-input";
import type { RunContext } from "../../run/context";
import { isUsedByAnotherResource } from "../../deletion/in-use";
import { gatherFacts } from "../../deletion/facts";
import { declaredUrn } from "../../run/resource-records";
import { decideDeletion, deletesData, storedFacts } from "../../deletion/decision";
import { errorText } from "../../util/error-text";
import { CosiError, errorDetail } from "../../util/errors";
import { identifyBucket } from "../../run/resource-id";
import type { DeleteStep } from "../../run/steps";
import { nameInputOf } from "../../util/type-token";
import { wouldKeepName } from "../deployment/identity";
import { servesStoreOf, wasNotFound } from "../store/operation-guard";
import { modelNamed } from "../model-registry";
import { recoverAccount, revokeBucketAccount } from "./account-calls";
import { aliasesOf } from "./aliases";
import { deleteBucket, recoverBucket } from "./calls";
import { lifecycleOf } from "./lifecycle";
import { byOption, dataProtectedMessage } from "./plan-errors";
import { recordPolicy } from "./recorded-policy";
import { policyInput, warnOfRetainInProgram } from "./retention";
import { syncEmptyOnDelete, warnOfReleasedSettings } from "./settings";
import { ownedBucket, type BucketHistory, type BucketInputs, type BucketOutputs } from "./state";
import { dataNoun, describeStore, hasOtherAddress, storeAddress } from "./store-name";

/** Deletes or retains the bucket, then releases the Kubernetes objects. */
export async function remove(
  ctx: RunContext,
  outputs: BucketOutputs,
  step: DeleteStep<BucketInputs, BucketOutputs>,
): Promise<void> {
  const { name, bucketId, driver, objects } = outputs;
  const { driverName } = driver;
  const record = ctx.records.of(step.history);
  ctx.records.plan(record, { deletedFirst: undefined });
  maskParameters(ctx, outputs);
  rememberAccount(ctx, outputs);
  const subject = { stored: outputs, bucket: outputs };
  const inUse = isDeclaredAgain(ctx, outputs, step.history) || (await isInUse(ctx, outputs, bucketId));
  const facts = gatherFacts(ctx, subject, { inUse });
  // `replaceOnChanges` also replaces an unchanged resource whose last update failed.
  const isReplaced = step.isForced && record.mayResume === true;
  const { action, reason } = decideDeletion(gatherFacts(ctx, subject, { inUse, isReplaced }));
  if (action === "reject")
    throw new CosiError("DataProtected", dataProtectedMessage(outputs, [byOption], false));
  if (reason === "program" || reason === "unknown") warnOfRetainInProgram(ctx, outputs, reason === "program");
  // Even if another resource uses the bucket now, this one must revoke its account and remove its finalizers.
  const entry = identifyBucket(outputs).id;
  if (reason === "inUse" && !hasAccount(outputs) && ctx.objectUsage.isUsed(objects, entry)) {
    await release(ctx, outputs);
    warnOfReleasedSettings(ctx, outputs, step);
    return;
  }
  const lifecycle = lifecycleOf(ctx, outputs);
  const mayExist = outputs.nothingMade !== true;
  if (action === "delete" && mayExist && outputs.protectData)
    await rejectDeletionByRevert(ctx, declaredUrn(outputs), `The ${contractTerms(driver).object} ${name}`);
  // OS1-072: the objects are deleted under Retain too, and another owner's access may need them.
  const plan = await lifecycle?.beforeDelete({ name, bucketId, driverName, mayExist, facts });
  const live = outputs.objectsUnreachable === true ? (["unknown"] as const) : plan?.live;
  const decision = decideDeletion(gatherFacts(ctx, subject, { inUse, live }));
  const earlierAttempt = plan?.earlierAttempt === true;
  try {
    if (mayExist && decision.action === "delete" && plan?.backend !== false)
      await deleteInBackend(ctx, outputs, lifecycle);
    else if (mayExist && (reason !== "inUse" || hasAccount(outputs)))
      await retain(ctx, outputs, earlierAttempt, lifecycle);
  } catch (error) {
    // This failure does not rule out that an earlier attempt succeeded.
    const outcomeUnknown = earlierAttempt || outcomeIsUnknown(error);
    await lifecycle?.deleteFailed({ outcomeUnknown, reason: ctx.log.secrets.apply(errorText(error)) });
    throw error;
  }
  const presence = decision.action === "retain" ? await release(ctx, outputs) : undefined;
  await lifecycle?.deleted(plan);
  if (decision.action !== "delete") warnOfReleasedSettings(ctx, outputs, step);
  if (decision.action !== "retain" || decision.reason === "inUse" || bucketId === null) return;
  reportRetained(
    ctx,
    { ...outputs, bucketId },
    retentionReason(decision.reason, policyInput(outputs)),
    presence,
  );
}

/**
 * Adds the way to keep the data to the error of a delete that the driver has refused. The driver only knows how to
 * finish the delete, but a replacement can be unintended: a revert, for example, triggers `replaceWith` again.
 */
export function withAdviceToKeep(error: unknown, { removal }: Pick<DeleteStep, "removal">): unknown {
  if (removal !== "deleteFirst" || !hasCode(error, status.FAILED_PRECONDITION)) return error;
  const advice =
    "This delete is part of a replacement. To keep the data instead, run pulumi up without what causes the " +
    "replacement: a changed input, --replace, or the option replaceWith or replacementTrigger.";
  return new CosiError(error.errorCode, `${errorDetail(error)} ${advice}`, { cause: error });
}

/** A bucket that the store has lost has no data to return to. Without a response from the store, the last refresh decides. */
function reportRetained(
  ctx: RunContext,
  outputs: BucketOutputs & { bucketId: string },
  why: string,
  presence: Presence | undefined,
): void {
  const { driver, bucketId, bucketMissing } = outputs;
  if (presence === undefined ? bucketMissing === true || wasNotFound(outputs) : presence === "missing")
    return;
  ctx.log.info(
    `Retained ${dataNoun(driver)} ${bucketId} at ${describeStore(outputs, ctx.drivers.current(driver))}: ${why}. ` +
      `To use it again, set ${adoptingInput(outputs, bucketId)}.`,
  );
}

function adoptingInput(
  { driver, objects, parent, nameComputed, existingBucketId }: BucketOutputs,
  bucketId: string,
): string {
  const id = JSON.stringify(bucketId);
  if (objects !== undefined) return `${modelNamed(objects.model).advice.existingId} to ${id}`;
  const input = `${propertyName(driver, "existingBucketId")}: ${id}`;
  if (nameComputed === true || existingBucketId !== undefined) return input;
  return `${input} instead of ${nameInputOf(parent)}`;
}

function retentionReason(
  reason: "adopted" | "state" | "program" | "live" | "unknown",
  policy: string,
): string {
  if (reason === "adopted") return "it existed before";
  if (reason === "unknown") return `its ${policy} could not be determined`;
  return `${policy} is "Retain" in the ${reason === "live" ? "cluster" : reason}`;
}

/**
 * True, with a warning, if a failed update replaced this bucket and the program has since returned to its inputs,
 * without a name. Removing a name keeps it, so such a program does not lead back to this bucket.
 */
function isDeclaredAgain(ctx: RunContext, outputs: BucketOutputs, history: BucketHistory): boolean {
  const { name, driver, parent, nameComputed, nothingMade } = outputs;
  const { stored, inputs } = history;
  if (stored === undefined || nothingMade === true) return false;
  const { name: successor = name, existingBucketId } = stored;
  // A replacement can have the same explicit name, as a copy in another store does.
  const isDeclared =
    nameComputed === true
      ? successor !== name && existingBucketId === undefined && ctx.records.of(history).nextName === name
      : wouldKeepName(outputs, inputs) && (successor !== name || !wouldKeepName(stored, inputs));
  if (!isDeclared || ctx.records.bucketByName(driver, name).createdBy) return false;
  const input = nameInputOf(parent);
  const text =
    `A failed update replaced it, and without ${input} the program does not lead back to it. ` +
    `It was retained. To return to it, set ${input}: "${name}".` +
    (inputs?.deletionPolicy === "Delete"
      ? ' Also set deletionPolicy to "Retain" for that update, or it deletes the data that is in use now.'
      : "");
  ctx.log.warn(contractTerms(driver).object, name, text);
  return true;
}

/** True if another resource of this run uses or declares a bucket that would be deleted. Throws if that is unclear. */
async function isInUse(ctx: RunContext, outputs: BucketOutputs, bucketId: string | null): Promise<boolean> {
  if (!deletesData(storedFacts(outputs))) return false;
  if (await isInUseAs(ctx, outputs, bucketId)) return true;
  for (const alias of bucketId === null ? [] : await aliasesOf(ctx, outputs, bucketId)) {
    if (await isInUseAs(ctx, outputs, alias)) return true;
  }
  return false;
}

async function isInUseAs(ctx: RunContext, outputs: BucketOutputs, bucketId: string | null): Promise<boolean> {
  const bucket = ownedBucket(outputs, bucketId);
  const entry = identifyBucket(outputs).id;
  const distinctFrom = [];
  // One store can have several addresses, which only its drivers can tell.
  for (const driver of ctx.buckets.isInUse(bucket, entry) ? [] : ctx.buckets.otherDrivers(bucket)) {
    const isSame = await servesStoreOf(ctx, { ...outputs, bucketId }, driver);
    if (isSame === true) ctx.buckets.keep({ driver: outputs.driver, ids: bucket.ids });
    if (isSame === false) distinctFrom.push(driver);
  }
  const facts = gatherFacts(ctx, { stored: outputs, bucket: outputs });
  const kind = contractTerms(outputs.driver).object;
  return isUsedByAnotherResource(ctx, kind, { ...bucket, distinctFrom }, outputs, facts);
}

/** Records at the store that the bucket has lost its resource, or the policy of the resource that owns it now. */
async function release(ctx: RunContext, outputs: BucketOutputs): Promise<Presence | undefined> {
  const policy = ctx.buckets.ownerPolicy(ownedBucket(outputs, outputs.bucketId)) ?? "Released";
  if (policy === outputs.deletionPolicy && outputs.__policyUnrecorded !== true) return undefined;
  const outcome = await recordPolicy(ctx, outputs, policy);
  return outcome === "unrecorded" ? undefined : outcome;
}

async function deleteInBackend(
  ctx: RunContext,
  outputs: BucketOutputs,
  lifecycle: BucketLifecycle | undefined,
): Promise<void> {
  const { bucketId, issued } = outputs;
  const bucket =
    bucketId === null
      ? await recoverBucket(ctx, outputs, await lifecycle?.driverSecrets("create"))
      : { bucketId, issued: issued ?? undefined };
  if (bucket === null) return;
  // Another resource may have adopted the id in the meantime.
  if (await isInUse(ctx, outputs, bucket.bucketId)) {
    if (bucket.issued !== undefined)
      await revokeBucketAccount(ctx, outputs, bucket.bucketId, bucket.issued, false, lifecycle?.retrying);
    return;
  }
  await syncEmptyOnDelete(ctx, outputs, bucket.bucketId);
  await deleteBucket(ctx, outputs, bucket, await lifecycle?.driverSecrets("delete"), lifecycle?.retrying);
  const { driver } = outputs;
  if (!hasOtherAddress(driver, ctx.drivers.current(driver))) return;
  const text =
    `the delete went to the Driver's new address. If that was a copy, ${storeAddress(outputs) ?? "the former store"} ` +
    "still has the original, with its data and its settings.";
  ctx.log.warn(dataNoun(driver), bucket.bucketId, text);
}

/** Revokes the account of a retained bucket, if it has one. */
async function retain(
  ctx: RunContext,
  outputs: BucketOutputs,
  earlierAttempt: boolean,
  lifecycle: BucketLifecycle | undefined,
): Promise<void> {
  const { name, driver, existingBucketId, issued = null } = outputs;
  const bucketId = outputs.bucketId ?? (hasAccount(outputs) ? existingBucketId : undefined);
  if (bucketId === undefined) {
    // K02-097: repeating the create call to find the account could create the bucket.
    const advice = hasAccount(outputs)
      ? "It is retained, so no cleanup was attempted. Check the backend for the bucket and for active access keys."
      : "Its policy is Retain, so no cleanup was attempted. Check the backend for it.";
    ctx.log.warn(contractTerms(driver).object, name, `its creation was never confirmed. ${advice}`);
  } else if (hasAccount(outputs)) {
    const account = issued ?? (await recoverAccount(ctx, outputs, bucketId));
    if (account !== null)
      await revokeBucketAccount(ctx, outputs, bucketId, account, earlierAttempt, lifecycle?.retrying);
  }
}
