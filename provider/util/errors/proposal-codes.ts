/** The 2020 proposals */
export interface ProposalCodes {
  /** The class or Bucket has another protocol or provisioner than the request, or lacks a field that it needs. Change the request, the class or the driver. */
  IncompatibleClass: never;
  /** A protocol has more than one default BucketClass. Set `isDefaultBucketClass` on only one. */
  DefaultClassConflict: never;
}
