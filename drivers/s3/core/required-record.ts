// A bucket that the caller created, but that has no ownership record now, may be one that someone else has created under
// the same name. It gets no new rights and no risky setting (DATA-018).
import { OwnerGuard, UnrecordedBucketError } from "../../common/calls/owner-guard";
import type { Backend } from "./backend";
import { requireSettled } from "./stale-reads";
import { type Tags, TAG } from "./tags";

/** True if the running call requires a record that the bucket lacks. */
export function lacksRequiredRecord({ recordsAreOptional }: Backend, bucket: string, record: Tags): boolean {
  return (
    recordsAreOptional !== true && !(TAG.driver in record) && OwnerGuard.current().requiresRecord(bucket)
  );
}

/**
 * Call before a write that a stranger's bucket must not get.
 *
 * @param outcome - see {@link UnrecordedBucketError}.
 * @throws UnrecordedBucketError
 */
export async function requireRecord(
  backend: Backend,
  bucket: string,
  record: Tags,
  outcome: string,
): Promise<void> {
  if (!lacksRequiredRecord(backend, bucket, record)) return;
  // A store can return no tags for a moment after they were written.
  await requireSettled(backend, bucket, record, true);
  throw new UnrecordedBucketError(bucket, outcome);
}

/** Call before an account gets rights or a new key for a bucket. @param record - by default, it is read if it matters. */
export async function requireRecordForGrant(backend: Backend, bucket: string, record?: Tags): Promise<void> {
  if (!OwnerGuard.current().requiresRecord(bucket)) return;
  const found = record ?? (await backend.buckets.recordOf(bucket));
  if (found !== undefined) await requireRecord(backend, bucket, found, "No access to it was granted");
}
