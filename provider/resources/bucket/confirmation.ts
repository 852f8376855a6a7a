// A bucket that the stack created can lose its ownership record in two ways that look alike: a tool overwrites its tags,
// or someone deletes it and another team creates a bucket of the same name. Only the user knows which has happened, so
// such a bucket gets no new rights and no risky setting until the user confirms it (DATA-018).
import { acceptBucketVariable } from "../../driver/call/store-scope";
import { storedFacts, type StoredProperties } from "../../deletion/decision";

/** The properties of a bucket's state that say whether it needs its record. */
export type ConfirmationFacts = StoredProperties &
  Readonly<Partial<Record<"__isCopy" | "__isConfirmed", unknown>>>;

/** True if the stack owns the bucket, and the state does not show that the user has accepted it without a record. */
export function isUnconfirmed(bucket: ConfirmationFacts): boolean {
  return storedFacts(bucket).adopted !== true && bucket.__isCopy !== true && bucket.__isConfirmed !== true;
}

/** True if the user confirms this bucket in the current run. */
export function isConfirmedNow(bucketId: string | null): boolean {
  const confirmed = (process.env[acceptBucketVariable] ?? "").split(",").map((id) => id.trim());
  return bucketId !== null && bucketId !== "" && confirmed.includes(bucketId);
}

/** True if an update has to store the user's confirmation, so that later updates do not ask again. */
export function isBeingConfirmed(bucket: ConfirmationFacts & { readonly bucketId: string | null }): boolean {
  return isUnconfirmed(bucket) && isConfirmedNow(bucket.bucketId);
}
