/**
 * The contracts identify a driver but not the store behind it. The bundled drivers report their store in gRPC metadata, and
 * verify it when the caller sends it back. A driver that never reports a store never receives this metadata.
 */

/** Trailer with the opaque identity of the store, and request header with an {@link ExpectedStore} as JSON. */
export const storeMetadata = "pulumi-cosi-store-bin";

/** Trailer of a call that was rejected as meant for another store. Its value overrides the check. */
export const wrongStoreMetadata = "pulumi-cosi-wrong-store";

/** The store that a call is meant for, and how to recognize it at another address. */
export interface ExpectedStore {
  /** As the driver reported it. */
  readonly identity: string;
  /** The owner that the store has recorded for the bucket or the account. */
  readonly owner: string;
  readonly bucketId?: string | undefined;
  readonly accountId?: string | undefined;
  /** Comma-separated values of {@link wrongStoreMetadata} that the user has accepted. */
  readonly accepted?: string | undefined;
}
