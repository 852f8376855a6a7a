import type { ExpectedStore } from "../contracts/metadata";
import type { DriverReference } from "../driver/reference";

/** The store and the owners that the state records for a bucket or an account. */
export interface StoreRecord {
  /** Absent if the driver reported no store. */
  readonly store: ExpectedStore | undefined;
  /** Absent if the owner is not checked, as for an adopted bucket. */
  readonly ownership: Ownership | undefined;
  readonly isAdopted?: boolean;
  /**
   * True if a grant needs the bucket's ownership record, because the stack owns the bucket and the user has not confirmed
   * it. Absent if this run has had no call for the bucket.
   */
  readonly requiresRecord?: boolean;
}

export interface Ownership {
  /** Every owner that the resource is known to have had. */
  readonly owners: readonly string[];
  /** False if the stack may have had another id when it created the resource. */
  readonly isComplete: boolean;
}

/** The record of a bucket, as the program passes it to an access. */
export interface BucketRecordInput {
  readonly store?: string | null;
  readonly ownership?: Ownership | null;
}

/** Data that a resource had adopted until its replacement. This is a stored format. */
export interface FormerAdoption {
  readonly id: string;
  /** The state entries that would then have deleted it. Absent if the state was unknown, or has not been read. */
  readonly owners?: readonly string[];
}

/** The records of the program's buckets, for the grants of their accesses. */
export class BucketRecords {
  readonly #records = new Map<string, StoreRecord>();

  /** A resource that adopts the bucket does not replace the record of the resource that created it. */
  set(driver: DriverReference, bucketId: string, record: StoreRecord): void {
    const known = this.get(driver, bucketId);
    if (record.ownership === undefined && known?.ownership !== undefined) return;
    if (record.isAdopted === true && known?.requiresRecord === true) return;
    this.#records.set(keyOf(driver, bucketId), record);
  }

  get(driver: DriverReference, bucketId: string): StoreRecord | undefined {
    return this.#records.get(keyOf(driver, bucketId));
  }
}

function keyOf({ seed }: DriverReference, bucketId: string): string {
  return `${seed} ${bucketId}`;
}
