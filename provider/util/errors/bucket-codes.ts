/** Buckets */
export interface BucketCodes {
  /** The change would replace a bucket and delete its data. Revert it, or set `protectData: false` in a separate update first. */
  DataProtected: never;
  /** The state of a plugin resource lacks the environment of its Driver. Run `pulumi up` with the resource in the program before you delete it. */
  IncompleteReference: never;
}
