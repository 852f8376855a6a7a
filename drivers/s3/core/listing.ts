import type { Tags } from "./tags";

/** Enumerates a store. Sends only read requests. */
export interface Listing {
  buckets(): AsyncIterable<ListedPage>;
  users(): AsyncIterable<ListedPage>;
  /** Like {@link users}, if the driver's own accounts can be listed at less cost. */
  accounts?(): AsyncIterable<ListedPage>;
}

/** One response of a list request. */
export interface ListedPage {
  readonly entries: readonly ListedEntry[];
  /** Explains why the store omitted entries that no later page contains. */
  readonly incomplete?: string | undefined;
}

/** A bucket or a user. */
export interface ListedEntry {
  readonly name: string;
  /** The ownership record, if the response contains it. */
  readonly record?: Tags;
  /** Its record cannot be read here. For an opt-in region, the error would not say why. */
  readonly isInOtherRegion?: boolean;
}
