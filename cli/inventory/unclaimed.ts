// Decides what `--claims` reports as unclaimed. Users delete those entries, so a missing fact never leads there.
import { TAG, type Tags } from "../../drivers/s3/core/tags";
import type { BucketPermission } from "../../provider/contracts/extension/policy-rights";
import type { InventoryEntry, Status } from "./status";

/** The store's answer to who has rights on a bucket. It omits disabled users. */
export interface BucketHolders {
  readonly found: readonly {
    readonly name: string;
    readonly record: Tags;
    readonly permissions?: readonly BucketPermission[];
  }[];
  /** Why there may be other holders. */
  readonly problem?: string | undefined;
  /** Only a role can be missing from `found`. */
  readonly hasAllKeys?: boolean;
}

/** What is known about the keys for a bucket. */
export interface KeyFacts {
  /** The accounts whose record names the bucket. */
  readonly accounts: readonly Pick<InventoryEntry, "name" | "status">[];
  /** The URNs of the accesses in the given states that have rights on it. */
  readonly accesses: readonly string[];
  /** `undefined` if the store was not asked. */
  readonly holders: BucketHolders | undefined;
}

/** `unknown`: no key was found, but one may exist. */
export type KeyUse = { readonly usedBy: string } | "none" | "unknown";

/**
 * The status of a bucket or an account, given the cluster's objects. An entry with no record, an unreadable one or that
 * of another driver may be a stranger's, so it stays foreign.
 */
export function statusInCluster(
  { status, driver }: Pick<InventoryEntry, "status" | "driver">,
  hasObject: boolean,
  driverName: string,
): Status {
  if (status === "managed") return status;
  if (hasObject) return "claimed";
  return status === "foreign" && driver === driverName ? "unclaimed" : status;
}

/** A key keeps working after its bucket's claim is gone, and even after its own access is gone. */
export function keyUse({ accounts, accesses, holders }: KeyFacts): KeyUse {
  const [usedBy] = [
    // An unclaimed account may have been disabled, which only the holders show.
    ...accounts.filter(({ status }) => status !== "unclaimed").map(({ name }) => name),
    ...accesses,
    ...(holders?.found.filter(({ record }) => isAccount(record)).map(({ name }) => name) ?? []),
  ];
  if (usedBy !== undefined) return { usedBy };
  return holders === undefined || holders.problem !== undefined ? "unknown" : "none";
}

/** An administrator has no record, and the driver's own key for a Garage bucket has one without an account. */
function isAccount(record: Tags): boolean {
  return TAG.driver in record && TAG.account in record;
}
