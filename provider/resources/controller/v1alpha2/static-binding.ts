import { stringAt } from "../../../kubernetes/fields";
import { describe, pathOf, type KubernetesObject } from "../../../kubernetes/object";
import { bucketClaimKind, bucketKind } from "../../../models/objectstorage-v1alpha2/kinds";
import { CosiError } from "../../../util/errors";
import { requireRetained } from "../claim-rules";
import type { Operation } from "../kind";

export const staticBucketName = (claim: KubernetesObject): string | null =>
  stringAt(claim, "spec", "existingBucketName");

/** OS2-058, OS2-059: only the claim that a Bucket names can bind it, and only once. */
export function requireBindable(
  { warnings }: Operation,
  claim: KubernetesObject,
  bucket: KubernetesObject | undefined,
): void {
  const existing = staticBucketName(claim);
  if (existing === null) return;
  if (bucket === undefined) {
    warnings.skipped({
      check: `that Bucket ${existing} is reserved for this claim and has the policy Retain`,
      needs: ["get", bucketKind],
      risk: "Under the policy Delete, the controller deletes its data with this claim.",
    });
    return;
  }
  const own = pathOf(claim.metadata);
  const reference = (field: string) => stringAt(bucket, "spec", "bucketClaimRef", field);
  const holder = [reference("namespace"), reference("name")].join("/");
  if (holder !== own || reference("uid") !== null) {
    throw new CosiError(
      "ForeignObject",
      `${describe(bucketClaimKind, claim.metadata)} cannot bind ${describe(bucketKind, bucket.metadata)}, which ` +
        `${holder === own ? "was bound to an earlier" : "is reserved for the"} claim ${holder}. Have a Bucket object created ` +
        `with another name, the same bucket in existingBucketID, and ${own} in bucketClaimRef.`,
    );
  }
  requireRetained(claim, bucket);
}
