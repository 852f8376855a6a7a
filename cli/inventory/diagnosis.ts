// What `--claims` reads to explain a denied request: each bucket's quota, and each key's rights on its first bucket.
import { permissionsOf } from "../../drivers/s3/core/accounts";
import { grantedRights } from "../../drivers/s3/core/right-probes";
import { TAG, type Tags } from "../../drivers/s3/core/tags";
import { readUsage, whyNoQuota, type Usage } from "../../drivers/s3/core/usage";
import { isRoleName, plainUserName } from "../../drivers/s3/core/user-names";
import { bucketRights } from "../../provider/contracts/extension/policy-rights";
import { InterruptedError } from "../run-pulumi";
import { globalNameOf, Holders } from "./holders";
import type { ProgressTerminal } from "./progress";
import type { InventoryEntry } from "./status";
import { forEachConcurrently, type OpenStore } from "./store";
import type { BucketHolders } from "./unclaimed";

export interface Diagnosis {
  readonly usage: ReadonlyMap<InventoryEntry, Usage>;
  readonly holders: ReadonlyMap<InventoryEntry, BucketHolders>;
  /** By each global name of a bucket whose keys are all known, then by user name in the form of `plainUserName`. */
  readonly keys: ReadonlyMap<string, ReadonlyMap<string, BucketHolders["found"]>>;
  /** What could not be read. None of it makes the list incomplete. */
  readonly warnings: readonly string[];
}

/** @param undecided The buckets whose holders are needed even if no account has them as its first bucket. */
export async function diagnose(
  { backend, retries }: OpenStore,
  { buckets, accounts }: Readonly<Record<"buckets" | "accounts", readonly InventoryEntry[]>>,
  undecided: ReadonlySet<InventoryEntry>,
  terminal: ProgressTerminal,
): Promise<Diagnosis> {
  const shared = retries.shared();
  const search = new Holders(backend.reach, accounts, shared);
  const firstBuckets = new Set(accounts.map(({ bucket }) => bucket));
  const usage = new Map<InventoryEntry, Usage>();
  const holders = new Map<InventoryEntry, BucketHolders>();
  const keys = new Map<string, ReadonlyMap<string, BucketHolders["found"]>>();
  const unread = { quota: [] as string[], rights: [] as string[] };
  await forEachConcurrently("Reading quotas and rights", buckets, terminal, async (bucket) => {
    const name = globalNameOf(bucket);
    try {
      if (name !== undefined) usage.set(bucket, await readUsage(backend, name, { shared, needsSize: true }));
    } catch (error) {
      if (error instanceof InterruptedError) throw error;
      unread.quota.push(whyNoQuota(error).reason);
    }
    const names = name === undefined ? [] : [name, ...(bucket.aliases ?? [])];
    const hasKeys = names.some((each) => firstBuckets.has(each));
    if (!hasKeys && !undecided.has(bucket)) return;
    const found = await search.of(bucket);
    holders.set(bucket, found);
    if (found.hasAllKeys === true) {
      const byUser = Map.groupBy(found.found, (holder) => plainUserName(holder.name));
      for (const each of names) keys.set(each, byUser);
    } else if (hasKeys) unread.rights.push(found.problem ?? "");
  });
  const warning = (what: string, [first, ...others]: readonly string[]) =>
    first === undefined ? [] : [`${what} ${others.length + 1} bucket(s) could not be read: ${first}.`];
  const warnings = [...warning("The quota of", unread.quota), ...warning("The rights on", unread.rights)];
  return { usage, holders, keys, warnings };
}

/**
 * The rights of an account on its first bucket. Empty if they are unknown: a search that has failed may have missed a
 * policy, and on most stores the rights of a role are only derived from its record.
 */
export function rightsOf(
  { name, bucket }: InventoryEntry,
  record: Tags,
  { keys }: Pick<Diagnosis, "keys">,
): Pick<InventoryEntry, "rights" | "lostRights"> {
  if (bucket === undefined || !(TAG.account in record) || isRoleName(name)) return {};
  const byUser = keys.get(bucket);
  if (byUser === undefined) return {};
  const held = byUser.get(plainUserName(name)) ?? [];
  const rights = bucketRights.filter((right) =>
    held.some(({ permissions = [] }) => permissions.some((one) => one.rights.includes(right))),
  );
  const [granted] = permissionsOf(bucket, record, []);
  return { rights, lostRights: grantedRights(granted).filter((right) => !rights.includes(right)) };
}
