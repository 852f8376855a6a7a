import { stringAt } from "../../kubernetes/fields";
import { withFinalizer } from "../../kubernetes/finalizers";
import type { KubernetesObject } from "../../kubernetes/object";
import { bucketClaimKind, bucketKind, finalizers } from "../../models/objectstorage-v1alpha1/kinds";
import {
  bucketName,
  hasControllerFinalizer,
  hasUnfinishedRepair,
  isBucketReady,
  repairObstacle,
  startRepairCommand,
} from "./claim-repair";
import type { Observation, Operation } from "./kind";
import { patchCommand, releaseCommand } from "./kubectl";
import { pendingDeletionSteps } from "./pending-deletion";

const setReady = ({ metadata }: KubernetesObject, bucketReady: boolean) =>
  patchCommand(bucketClaimKind, metadata, { status: { bucketReady } });

/** Explains why a BucketClaim is not ready. The cases follow the order of the controller's writes. */
export async function whyUnready(
  { object: claim, bucket }: Observation,
  operation: Operation,
): Promise<string> {
  if (bucketName(claim) === null) {
    return isBucketReady(claim)
      ? "the sidecar marked the claim ready before the controller had recorded its Bucket. If the controller was " +
          `interrupted, it never processes the claim again. If this state lasts, an administrator runs: ${setReady(claim, false)}`
      : "no COSI controller has processed the claim yet. Unless many claims are waiting, check that it is running and that the class exists.";
  }
  if (!hasControllerFinalizer(claim)) {
    if (!isBucketReady(claim))
      return "the controller has not finished the claim. Unless many claims are waiting, check that it is running.";
    const metadata = { finalizers: withFinalizer(claim, finalizers.claim) };
    return (
      "the controller has not added its finalizer yet, without which deleting the claim leaks the bucket. " +
      `If it never does, run: ${patchCommand(bucketClaimKind, claim.metadata, { metadata })}`
    );
  }
  const failure = "the driver cannot create the bucket, or its sidecar is not running.";
  if (isBucketReady(claim)) return failure;
  if (hasUnfinishedRepair(claim)) return overwrittenStatus(claim, operation);
  if (bucket !== null && !isBucketReady(bucket)) return failure;
  const advice = await overwrittenStatus(
    claim,
    operation,
    `Pulumi repairs it after: ${startRepairCommand(claim)}`,
  );
  return bucket === null
    ? `${failure} You may not get buckets. If an administrator finds the Bucket ready, ${advice}`
    : `the Bucket is ready, but ${advice}`;
}

/**
 * The cause for an unready claim whose bucket exists.
 *
 * @param repair Announces the repair, if one is possible.
 */
export async function overwrittenStatus(
  claim: KubernetesObject,
  operation: Operation,
  repair = "Pulumi is repairing it, which needs a running controller.",
): Promise<string> {
  const obstacle = await repairObstacle(operation, claim);
  const remedy =
    obstacle === undefined ? repair : `${obstacle}, so an administrator runs: ${setReady(claim, true)}`;
  return `the controller overwrote the claim's status. ${remedy}`;
}

/** Explains why a terminating BucketClaim remains. The sidecar releases it only while it deletes the Bucket. */
export function whyUndeleted({ object: claim, bucket }: Observation): string {
  const failure =
    "the driver cannot delete the bucket (it may not be empty), or the controller or sidecar is not running. " +
    `For a bucket that has objects, see ${pendingDeletionSteps}.`;
  if (!hasControllerFinalizer(claim)) return "another finalizer holds the claim.";
  const name = bucketName(claim) ?? "";
  const missed =
    "the sidecar missed the Bucket's deletion. Check whether its bucket remains at the store, and run: " +
    releaseCommand(bucketClaimKind, claim, finalizers.claim);
  const unrecorded =
    "the sidecar stopped before it recorded the bucket's ID. Under the policy Delete, an administrator deletes " +
    `the bucket at the store, and runs: ${patchCommand(bucketKind, { name }, { metadata: { finalizers: null } })}`;
  if (bucket === undefined) return `Bucket ${name} no longer exists. If this state lasts, ${missed}`;
  if (bucket === null) {
    return [
      `${failure} You may not get buckets, so ask an administrator about Bucket ${name}.`,
      `If it does not exist, ${missed}`,
      `If it is terminating and has no status.bucketID, ${unrecorded}`,
    ].join("\n");
  }
  const lacksId =
    bucket.metadata.deletionTimestamp !== undefined && stringAt(bucket, "status", "bucketID") === null;
  return lacksId ? unrecorded : failure;
}
