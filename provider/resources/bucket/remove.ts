import { contractTerms } from "../../contracts/registry";
import { outcomeIsUnknown } from "../../driver/call/outcome";
import { hasAccount, rememberAccount } from "../../lifecycle/bucket-account";
import type { BucketLifecycle } from "../../lifecycle/bucket-lifecycle";
import { maskParameters } from "../../pulumi/secret-input";
import type { RunContext } from "../../run/context";
import { isUsedByAnotherResource } from "../../run/deletion";
import { decideDeletion, deletesData, type DeletionFacts } from "../../util/deletion-decision";
import { errorText } from "../../util/error-text";
import { CosiError } from "../../util/errors";
import { describeResource } from "../../util/type-token";
import { recoverAccount, revokeBucketAccount } from "./account-calls";
import { deleteBucket, recoverBucket } from "./calls";
import { lifecycleOf } from "./lifecycle";
import { byOption, dataProtectedMessage } from "./plan-errors";
import { deletionFacts, policyInput, warnOfRetainInProgram } from "./retention";
import { syncEmptyOnDelete, warnOfReleasedSettings } from "./settings";
import { ownedBucket, storedFacts, type BucketOutputs } from "./state";
import { describeStore } from "./store-name";

/** Deletes or retains the bucket, then releases the Kubernetes objects. */
export async function remove(ctx: RunContext, outputs: BucketOutputs): Promise<void> {
  const { name, bucketId, driver, objects } = outputs;
  const { driverName } = driver;
  const record = ctx.records.ofState(outputs);
  record.deletedFirst = undefined;
  maskParameters(ctx, outputs);
  rememberAccount(ctx, outputs);
  const facts = currentFacts(ctx, outputs, bucketId);
  // `replaceOnChanges` also replaces an unchanged resource whose last update failed.
  const protectedReplacement = record.mayResume === true && outputs.protectData;
  const { action, reason } = decideDeletion({ ...facts, protectedReplacement });
  if (action === "reject")
    throw new CosiError("DataProtected", dataProtectedMessage(outputs, [byOption], false));
  if (reason === "program" || reason === "unknown") warnOfRetainInProgram(ctx, outputs, reason === "program");
  // Even if another resource uses the bucket now, this one must revoke its account and remove its finalizers.
  const entry = describeResource(outputs.logicalName, outputs.parent);
  if (reason === "inUse" && !hasAccount(outputs) && ctx.objectUsage.isUsed(objects, entry)) {
    warnOfReleasedSettings(ctx, outputs);
    return;
  }
  const lifecycle = lifecycleOf(ctx, outputs);
  const mayExist = outputs.nothingMade !== true;
  // OS1-072: the objects are deleted under Retain too, and another owner's access may need them.
  const plan = await lifecycle?.beforeDelete({ name, bucketId, driverName, mayExist, facts });
  const decision = decideDeletion({ ...facts, live: plan?.live });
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
  await lifecycle?.deleted(plan);
  if (decision.action !== "delete") warnOfReleasedSettings(ctx, outputs);
  if (decision.action !== "retain" || decision.reason === "inUse" || bucketId === null) return;
  const why = retentionReason(decision.reason, policyInput(outputs));
  ctx.log.info(`Retained ${contractTerms(driver).object} ${bucketId} at ${describeStore(outputs)}: ${why}.`);
}

function retentionReason(
  reason: "adopted" | "state" | "program" | "live" | "unknown",
  policy: string,
): string {
  if (reason === "adopted") return "it existed before";
  if (reason === "unknown") return `its ${policy} could not be determined`;
  return `${policy} is "Retain" in the ${reason === "live" ? "cluster" : reason}`;
}

/** Adds whether another resource of this run uses or declares the bucket. Throws if that is unclear. */
function currentFacts(ctx: RunContext, outputs: BucketOutputs, bucketId: string | null): DeletionFacts {
  const facts = deletionFacts(ctx, outputs);
  if (!deletesData(storedFacts(outputs))) return facts;
  const terms = { kind: contractTerms(outputs.driver).object, action: "deleted" } as const;
  const bucket = ownedBucket(outputs, bucketId);
  return { ...facts, inUse: isUsedByAnotherResource(ctx, ctx.buckets, bucket, outputs, terms, facts) };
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
  if (currentFacts(ctx, outputs, bucket.bucketId).inUse === true) {
    if (bucket.issued !== undefined)
      await revokeBucketAccount(ctx, outputs, bucket.bucketId, bucket.issued, false, lifecycle?.retrying);
    return;
  }
  await syncEmptyOnDelete(ctx, outputs, bucket.bucketId);
  await deleteBucket(ctx, outputs, bucket, await lifecycle?.driverSecrets("delete"), lifecycle?.retrying);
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
