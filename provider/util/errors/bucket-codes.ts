/** Buckets */
export interface BucketCodes {
  /** The change would replace a bucket and delete its data. Revert it, or set `protectData: false` in a separate update first. */
  DataProtected: never;
  /** The state of a plugin resource lacks the environment of its Driver. Run `pulumi up` with the resource in the program before you delete it. */
  IncompleteReference: never;
  /** The driver or its store does not support a setting or `additionalBuckets`. Remove the input. After a driver upgrade, run `pulumi up` once with `PULUMI_COSI_RECHECK_CAPABILITIES=1`. */
  UnsupportedFeature: never;
  /** A replacement would reuse the name of the retained old bucket. Use another name, or adopt the old bucket with `existingBucketId`. */
  BucketNameInUse: never;
  /** The driver already has a bucket of this name. Use another name, or adopt the bucket as the message describes. */
  BucketAlreadyExists: never;
  /** An adopted bucket is never deleted. Set its deletion policy to `Retain`. */
  AdoptedBucket: never;
  /** COSI cannot change the parameters of a bucket. Revert the change and use `settings`, or set `configChange: "resend"` on the claim. */
  ImmutableParameters: never;
  /** The driver reported success, but its response is unusable. The bucket may exist. Fix the driver and run `pulumi up` again. */
  InvalidCreateResponse: never;
  /** An interrupted create may have left a bucket or account that the driver does not identify. Retry, or clean up the backend and run `pulumi state delete`. */
  UnconfirmedCreate: never;
  /** The deployment was created, but failed or did not become ready in time. Check the driver or raise `readyTimeoutSeconds`, then run `pulumi up`. */
  DeploymentNotReady: never;
  /** The store no longer has the bucket. Restore it and run `pulumi up`. For a new, empty bucket, remove the resource from the program, run `pulumi up`, and add it again. */
  BucketMissing: never;
  /** The store rejected the value of a setting. The bucket exists. Change or remove the setting and run `pulumi up`. */
  SettingRejected: never;
  /** The claim's class sets this value or does not allow it. Remove the setting, or ask the owner of the class to allow it. */
  SettingNotAllowed: never;
  /** Object lock cannot be disabled. Keep `objectLock: {}`, which has no default retention. */
  IrreversibleSetting: never;
}
