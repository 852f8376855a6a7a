// What the provider and the bundled drivers must agree on, or say in the same words.

/** The exit status of a driver whose configuration is invalid. It is EX_CONFIG of sysexits.h. */
export const invalidConfigStatus = 78;

/**
 * Why a call for a bucket without an ownership record was rejected. The provider uses the same words when it finds that
 * out before a revoke.
 */
export function unrecordedBucketCause(bucketId: string, outcome: string): string {
  return `Bucket ${bucketId} has no ownership record, so it may be someone else's. ${outcome}`;
}

/** The warning for `emptyOnDelete` on such a bucket. A refresh uses the same words, so that a run prints them once. */
export const idlePurgeWithoutRecord =
  "settings.emptyOnDelete has no effect, because a bucket without its ownership record is never deleted.";
