// Asks the store who has rights on buckets. An account's record names only the first of its buckets.
import { UNLISTED_ROLES } from "../../drivers/s3/backends/holder-searches";
import { whyUnchecked } from "../../drivers/s3/core/extras";
import type { Holder, ReachSources, SearchScope } from "../../drivers/s3/core/reach";
import type { SharedRead } from "../../drivers/s3/core/shared-read";
import { TAG } from "../../drivers/s3/core/tags";
import { accountUserName, isDriversUserName, isRoleName } from "../../drivers/s3/core/user-names";
import { InterruptedError } from "../run-pulumi";
import type { InventoryEntry } from "./status";
import type { BucketHolders } from "./unclaimed";

/** Finds the driver's accounts on any number of buckets, and reads the rights of each account once. */
export class Holders {
  readonly #scope: SearchScope;
  readonly #unreadRole: string | undefined;

  constructor(
    private readonly reach: ReachSources,
    accounts: readonly InventoryEntry[],
    shared: SharedRead,
  ) {
    this.#scope = { shared, isWanted: isDriversUserName };
    this.#unreadRole = unreadRoleProblem(reach, accounts);
  }

  /** A search that fails becomes the bucket's `problem`. */
  async of(bucket: InventoryEntry): Promise<BucketHolders> {
    const name = globalNameOf(bucket);
    if (name === undefined) return { found: [], problem: `bucket ${bucket.id ?? ""} has no global alias` };
    const holders: Holder[] = [];
    let problem: string | undefined;
    for (const search of this.reach.searches.filter(({ findsNoAccounts }) => !findsNoAccounts)) {
      try {
        for await (const holder of search.find(name, this.#scope)) holders.push(holder);
      } catch (error) {
        if (error instanceof InterruptedError) throw error;
        problem ??= whyUnchecked(search, error).reason;
      }
    }
    return {
      found: holders.filter(({ permissions }) => permissions.length > 0).map(named),
      problem: problem ?? this.#unreadRole,
      hasAllKeys: problem === undefined,
    };
  }
}

/** The name of a bucket with an `id` may lead to another bucket. */
export function globalNameOf({ name, id, aliases }: InventoryEntry): string | undefined {
  return id === undefined ? name : aliases?.[0];
}

/** Garage reports the ID of a key instead of its account's name. */
function named({ id = "", record = {}, permissions }: Holder): BucketHolders["found"][number] {
  const { [TAG.driver]: driver, [TAG.account]: account } = record;
  const hasOwnName = driver === undefined || account === undefined || isRoleName(id);
  return { name: hasOwnName ? id : accountUserName(driver, account), record, permissions };
}

/** Only a stack gives a role additional buckets, and on some stores only its state shows them. */
function unreadRoleProblem(
  { unlisted }: ReachSources,
  accounts: readonly InventoryEntry[],
): string | undefined {
  if (!unlisted.includes(UNLISTED_ROLES)) return undefined;
  const role = accounts.find(
    ({ name, status }) => isRoleName(name) && (status === "other-stack" || status === "orphaned"),
  );
  return (
    role &&
    `the role ${role.name} may have additional buckets. Add its stack's state with --state, or delete the role if no stack has it`
  );
}
