/** The 2020 proposals */
export interface ProposalCodes {
  /** The class or Bucket has another protocol or provisioner than the request, or lacks a field that it needs. Change the request, the class or the driver. */
  IncompatibleClass: never;
  /** A protocol has more than one default BucketClass. Set `isDefaultBucketClass` on only one. */
  DefaultClassConflict: never;
  /** The Bucket does not permit the request's namespace. Its owner must add the namespace and its UID to `permittedNamespaces`. */
  NamespaceNotPermitted: never;
  /** The change would replace a BucketRequest that owns a retained Bucket, or point it at another Bucket. Revert it and add a request with a new name. */
  RequestNotReplaceable: never;
}
