import type { AccessObjects } from "../../lifecycle/model";
import type { ClaimedApi } from "../claimed/claimed-api";
import { bucketAccessKind, bucketClaimKind, bucketKind, finalizers } from "./kinds";
import { bucketInfoProblem } from "./protocols";

/** The API of COSI v0.2.2. */
export const api: ClaimedApi = {
  kinds: { claim: bucketClaimKind, bucket: bucketKind, access: bucketAccessKind },
  finalizers,
  fields: {
    claim: "bucketClaim",
    className: "bucketClassName",
    existing: "existingBucketName",
    claimName: "bucketClaimName",
    ready: "bucketReady",
    bucketId: "bucketID",
    bucketName: "bucketName",
  },
  terms: { claim: "claim", bucket: "bucket" },
  nameInput: "bucketName",
  bucketProblem: bucketInfoProblem,
  grantWarnings: bucketNameWarnings,
};

/** OS1-040: S3 clients need the bucket's ID, so warn if the Bucket object has another name. */
function bucketNameWarnings({ bucket, bucketInfoName }: AccessObjects, bucketId: string): string[] {
  if (bucketId === bucket.name || bucketInfoName === "id") return [];
  return [
    `clients need the backend's bucket name ${JSON.stringify(bucketId)}, which is spec.bucketID in the ` +
      `Secret. spec.bucketName is the Bucket object's name, ${JSON.stringify(bucket.name)}. Set ` +
      'bucketInfoName: "id" to write the backend\'s name to both.',
  ];
}
