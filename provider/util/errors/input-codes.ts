/** Inputs and state */
export interface InputCodes {
  /** An argument is missing, unknown or has an invalid value. Correct the argument that the message names. */
  InvalidArgument: never;
  /** Two resources of the program use the same name for a bucket, account, driver or Kubernetes object. Rename one. */
  DuplicateName: never;
  /** The resource does not support `import`, `deletedWith` or lookup by id. Remove the option. Adopt buckets with `existingBucketId`. */
  UnsupportedOption: never;
  /** A newer version of pulumi-cosi wrote the state. Install that version. */
  UnsupportedState: never;
  /** A bucket or account was not deleted, because another resource of the program may use it. Resolve the conflict in the message and run `pulumi up`. */
  OwnershipUnclear: never;
  /** The driver returned NOT_FOUND for a revoke, but the key may still be valid. If the account is gone, set `revokeNotFound: "ignore"` or `PULUMI_COSI_REVOKE_NOT_FOUND=ignore`. */
  RevokeNotFound: never;
}
