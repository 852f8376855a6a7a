/** Buckets */
export interface BucketCodes {
  /** The change would replace a bucket and delete its data. Revert it, or set `protectData: false` in a separate update first. */
  DataProtected: never;
}
