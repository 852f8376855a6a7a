/** Buckets */
export interface BucketCodes {
  /** The change would replace a bucket and delete its data. Revert it, or set `protectData: false` in a separate update first. */
  DataProtected: never;
  /** The state of a plugin resource lacks the environment of its Driver. Run `pulumi up` with the resource in the program before you delete it. */
  IncompleteReference: never;
  /** The driver or its store does not support a setting or `additionalBuckets`. Remove the input. After a driver upgrade, run `pulumi up` once with `PULUMI_COSI_RECHECK_CAPABILITIES=1`. */
  UnsupportedFeature: never;
}
