// A BucketClaim whose bucket the driver refuses to delete. By then the team has no key, and no rights on the Bucket.
import { stringAt } from "../../kubernetes/fields";
import { describe, type KubernetesObject } from "../../kubernetes/object";
import { bucketClaimKind } from "../../models/objectstorage-v1alpha1/kinds";
import { CosiError } from "../../util/errors";
import type { Observation, ReportedEvent } from "./kind";

export const pendingDeletionSteps = "docs/claims-reference.md#a-deletion-that-stays-pending";

/** The Bucket of a claim in either version. */
export const bucketNameOf = (claim: KubernetesObject): string | null =>
  stringAt(claim, "status", "bucketName") ?? stringAt(claim, "status", "boundBucketName");

const askPlatform = `Ask the platform team to keep the data or to delete it, with the steps in ${pendingDeletionSteps}.`;

/** An Event has no trailer. This matches the bundled driver's words, and S3's `BucketNotEmpty`, which others pass on. */
const notEmpty = /not ?empty/i;

/** Explains the deletion if the driver's last answer was that the bucket has objects. */
export function remainingObjects(
  { object: claim, bucket }: Observation,
  events: readonly ReportedEvent[],
): string | undefined {
  if (bucket === undefined || stringAt(bucket, "spec", "deletionPolicy") === "Retain") return undefined;
  const { message = "" } = events.filter(({ reason }) => reason === "FailedDeleteBucket").at(-1) ?? {};
  // The rest of the message advises a setting or a key that a team does not have.
  const report = message.split("; ").find((part) => notEmpty.test(part));
  if (report === undefined) return undefined;
  return (
    `Bucket ${bucketNameOf(claim) ?? ""} has objects, so the driver has not deleted it, and the data still exists. ` +
    `The deletion stays pending until the platform acts, even if you revert the change. ${askPlatform} ` +
    `Then run the command again. The sidecar reported: ${report}`
  );
}

/** @throws CosiError if the claim is being deleted. */
export function requireClaimNotTerminating(claim: KubernetesObject): void {
  const { deletionTimestamp } = claim.metadata;
  if (deletionTimestamp === undefined) return;
  const name = bucketNameOf(claim);
  throw new CosiError(
    "ObjectTerminating",
    `${describe(bucketClaimKind, claim.metadata)} is being deleted (since ${deletionTimestamp}). Kubernetes cannot ` +
      "cancel that, and the claim can have no new key. " +
      `If ${name === null ? "its bucket" : `Bucket ${name}`} has objects, the deletion stays pending until the ` +
      `platform acts. ${askPlatform}`,
  );
}
