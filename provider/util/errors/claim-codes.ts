/** Claims and classes */
export interface ClaimCodes {
  /** The class does not exist in the cluster. Create it or correct the name. */
  ClassNotFound: never;
  /** The status of a claim or Bucket object is not ready. Run `pulumi up --refresh` in the stack that owns it. */
  BucketNotReady: never;
  /** Another claim or access uses the bucket. Remove that one first, or choose another bucket. */
  BucketInUse: never;
  /** The backend may have a bucket or account that is not in the state. Run `pulumi up` with the resource declared, then destroy it. */
  UntrackedResource: never;
  /** An interrupted run may have revoked the credentials. Run `pulumi up --refresh` to issue new ones, or finish `pulumi destroy`. */
  CredentialsRevoked: never;
  /** An interrupted destroy may have deleted the bucket. Finish the destroy, then run `pulumi up`. */
  DeletionIncomplete: never;
  /** The old account of a rotation was not revoked because the Secret still contains its keys. Run `pulumi up` without `--target`. */
  SecretNotRotated: never;
  /** The ObjectBucketClaim is missing, unbound, incomplete or managed elsewhere. Fix the cause in the message, or remove the claim from the program. */
  AdoptionFailed: never;
  /** The change cannot be applied to an existing or adopted ObjectBucketClaim. Revert it, or declare a new claim. */
  ClaimImmutable: never;
}
