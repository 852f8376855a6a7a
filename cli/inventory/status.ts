import type { OwnedRecord } from "../../drivers/common/calls/transfer";
import { resumableRecord, TAG } from "../../drivers/s3/core/tags";
import { plainUserName } from "../../drivers/s3/core/user-names";
import type { Quota } from "../../provider/contracts/extension/quota";
import type { StateResource, States } from "./states";
import type { StoredEntry } from "./store";
import { type Origin, parseOrigin } from "../../provider/contracts/origin";

/** In the order of the table. Only `--claims` reports `unclaimed`, `in-use` and `claimed`. */
export const statuses = [
  "unclaimed",
  "in-use",
  "orphaned",
  "other-stack",
  "foreign",
  "claimed",
  "managed",
] as const;

export type Status = (typeof statuses)[number];

/** A Kubernetes object in the output. */
export interface ClusterObject {
  readonly kind: string;
  readonly namespace?: string | undefined;
  readonly name: string;
  /** Present while the object is being deleted. */
  readonly deletionTimestamp?: string | undefined;
  /** For a Bucket or an ObjectBucket: `<namespace>/<name>` of the claim that it names, which may be gone. */
  readonly boundTo?: string | undefined;
}

/** A bucket, a database or an account in the output. Absent values are omitted. */
export interface InventoryEntry {
  readonly name: string;
  readonly status: Status;
  /** The URN of the resource that manages it. */
  readonly resource?: string | undefined;
  /** When the account was replaced, if it has a waiting key. */
  readonly replacedAt?: string | undefined;
  /** The `project/stack` of the given state that created it. */
  readonly stack?: string | undefined;
  /** The owner id in its record. */
  readonly owner?: string | undefined;
  /** Where it was declared when it was created. */
  readonly origin?: Origin | undefined;
  /** The driver that created it. */
  readonly driver?: string | undefined;
  /** The bucket that an account was granted for. */
  readonly bucket?: string | undefined;
  /** The database that a login was granted for. */
  readonly database?: string | undefined;
  /** The role that a login of an `existingDatabase` acts as. */
  readonly existingRole?: string | undefined;
  /** The `<host>:<port>` of a database or a login. */
  readonly server?: string;
  /** The roles that are left of a database which the server does not have. */
  readonly remainingRoles?: readonly string[] | undefined;
  /** Its owner has removed the resource and retained the data. It may still be in use. */
  readonly released?: true | undefined;
  /** When it was released. Absent if 0.12.0 or an earlier version released it. */
  readonly releasedAt?: string | undefined;
  /** The other global aliases of a Garage bucket. */
  readonly aliases?: readonly string[] | undefined;
  /** The ID of a Garage bucket whose `name` is not one of its global aliases. */
  readonly id?: string | undefined;
  /** Why its record could not be read. */
  readonly problem?: string | undefined;
  /** With `--claims`: the claims that use a bucket. */
  readonly claims?: readonly ClusterObject[];
  /** With `--claims`: the Bucket and ObjectBucket objects that stand for a bucket. */
  readonly bucketObjects?: readonly ClusterObject[];
  /** For a bucket that is `in-use`, or a foreign database: the name of an account, or the URN of an access, that has rights on it. */
  readonly usedBy?: string;
  /** With `--claims`: the size of a bucket, if the store reports it. */
  readonly bytes?: number | undefined;
  /** With `--claims`: the limits of a bucket. Empty if it has none, and absent if they could not be read. */
  readonly quotas?: readonly Quota[] | undefined;
  /** With `--claims`: the BucketClass or StorageClass of a bucket. */
  readonly className?: string | undefined;
  /** With `--claims`: what the store lets an account do in its first bucket, on at least some objects. */
  readonly rights?: readonly string[];
  /** With `--claims`: the rights on that bucket that it was granted and no longer has. */
  readonly lostRights?: readonly string[];
  /** With `--claims`: the BucketAccess of an account. */
  readonly access?: ClusterObject | undefined;
  /** With `--claims`: when the account was created, or else its access. */
  readonly createdAt?: string | undefined;
}

/** @param displaced The buckets that have lost the alias in their record, which another bucket may have now. */
export function classifyBucket(
  bucket: StoredEntry,
  states: States,
  displaced: readonly StoredEntry[] = [],
): InventoryEntry {
  const { name, aliases, id } = bucket;
  const owns = ({ owners }: StateResource, { record }: StoredEntry) =>
    owners?.includes(record[TAG.owner] ?? "") === true;
  const usersOf = (alias: string) =>
    states.buckets
      .get(alias)
      .filter((resource) => !displaced.some((other) => other.name === alias && owns(resource, other)));
  const resources = [
    ...(id === undefined ? usersOf(name) : []),
    ...states.buckets.get(name).filter((resource) => owns(resource, bucket)),
    ...(aliases ?? []).flatMap(usersOf),
  ];
  return { ...classify(recordedOf(bucket), resources, states), aliases, id };
}

export function classifyAccount(account: StoredEntry, states: States): InventoryEntry {
  const { name, record } = account;
  const bucket = record[TAG.bucket];
  const resources = [
    ...states.users.get(plainUserName(name)),
    ...states.grants.get(record[TAG.account]),
    ...states.bucketAccounts.get(bucket).filter(({ owners }) => owners?.includes(record[TAG.owner] ?? "")),
  ];
  return { ...classify(recordedOf(account), resources, states), bucket };
}

/** An entry of a store or a server, with the fields of its ownership record. */
interface Recorded extends OwnedRecord, Pick<InventoryEntry, "name" | "problem" | "releasedAt"> {}

function recordedOf({ name, record, problem }: StoredEntry): Recorded {
  return {
    ...resumableRecord(record),
    name,
    problem,
    driver: record[TAG.driver],
    releasedAt: record[TAG.releasedAt],
  };
}

/** @param resources Those of the states that refer to the entry's name. */
export function classify(
  { name, problem, owner, driver, origin, policy, releasedAt }: Recorded,
  resources: readonly StateResource[],
  states: States,
): InventoryEntry {
  const stack = owner === undefined ? undefined : states.owners.get(owner);
  const isOtherStack = owner !== undefined && stack === undefined;
  // If another stack owns it, ours is in another store, or was transferred to that stack.
  const candidates = resources.filter(({ owners }) => !isOtherStack || (owners?.includes(owner) ?? true));
  const resource =
    candidates.find(({ owners }) => owners?.includes(owner ?? "")) ??
    candidates.find(({ owners }) => owners !== undefined) ??
    candidates[0];
  const unmanaged = isOtherStack ? "other-stack" : stack === undefined ? "foreign" : "orphaned";
  const status = resource === undefined ? unmanaged : "managed";
  return {
    name,
    status,
    resource: resource?.urn,
    replacedAt: resource?.replacedAt,
    stack,
    owner,
    origin: origin === undefined ? undefined : parseOrigin(origin),
    driver,
    problem,
    ...(policy === "Released" && { released: true, releasedAt }),
  };
}
