import type { Credentials } from "../../provider/contracts/credentials/credentials";

/** The values from which the Secret of a COSI BucketAccess is generated. */
export interface GrantedAccess {
  /** UID of the BucketAccess object. */
  accessUid: string;
  /** Name of the Bucket object. */
  bucketName: string;
  /** The backend's ID, which S3 clients use as the bucket name. */
  bucketId: string;
  authenticationType: "Key" | "IAM";
  credentials: Credentials;
}
