import { bucketStateKey } from "./additional-state";
import type { ObjectBucketRecord } from "./records";

/**
 * Explains why an ObjectBucket prevents adopting its claim. The result follows the object's name in a sentence.
 *
 * @param bucketName The bucket that the claim names, if any.
 */
export function objectBucketFault(
  { deletionTimestamp, phase, phaseText, endpoint, additionalState }: ObjectBucketRecord,
  bucketName = "",
): string | undefined {
  if (deletionTimestamp !== undefined) return `has been terminating since ${deletionTimestamp}`;
  // Some operators write no phase.
  if (phaseText !== "" && phase !== "Bound") {
    return `has phase ${JSON.stringify(phaseText)} instead of Bound`;
  }
  // For this package's objects, the driver's id may differ from the bucket name.
  if (endpoint.bucketName === "" || bucketName === "" || additionalState[bucketStateKey] !== undefined) {
    return undefined;
  }
  if (endpoint.bucketName === bucketName) return undefined;
  return `names bucket ${JSON.stringify(endpoint.bucketName)}, but the claim names ${JSON.stringify(bucketName)}`;
}
