// Matches the buckets and accounts of a store with the objects of a cluster.
import { TAG } from "../../drivers/s3/core/tags";
import { plainUserName } from "../../drivers/s3/core/user-names";
import { stringAt } from "../../provider/kubernetes/fields";
import {
  hasAnnotation,
  type KubernetesKind,
  type KubernetesObject,
  type ObjectReference,
  pathOf,
} from "../../provider/kubernetes/object";
import { objectBucketClaimKind, objectBucketKind } from "../../provider/models/objectbucket/kinds";
import { readObjectBucket } from "../../provider/models/objectbucket/records";
import { bucketNameOf } from "../../provider/models/objectstorage-v1alpha1/bucket-name";
import {
  bucketAccessKind,
  bucketClaimKind,
  bucketKind,
  group,
} from "../../provider/models/objectstorage-v1alpha1/kinds";
import type { ClusterObjects } from "./cluster-objects";
import { Index } from "./name-index";
import type { States } from "./states";
import type { ClusterObject, InventoryEntry } from "./status";
import type { StoredEntry } from "./store";
import { type BucketHolders, keyUse, statusInCluster } from "./unclaimed";

/** OS2-026 */
const claimDeletedAnnotation = `${group}/bucketclaim-being-deleted`;

/** An object, as the output shows it, with the time of its creation and the class of its bucket. */
interface User {
  readonly object: ClusterObject;
  readonly createdAt: string | undefined;
  readonly className: string | undefined;
  /** OS2-050: in v1alpha2, a retained Bucket object outlives its claim, and no other claim can bind it. */
  readonly isReleased: boolean;
}

/** Refines the entries that the states have classified. */
export class Claims {
  /** The claims, by each name that their bucket can have at the store. */
  readonly #claims = new Index<User>();
  /** The same for Bucket and ObjectBucket objects. */
  readonly #bucketObjects = new Index<User>();
  /** The accesses, by user name in the form of {@link plainUserName}. */
  readonly #byUser = new Index<User>();
  /** The accesses, by the account name of their grant. An access has no status until the grant has finished. */
  readonly #byGrant = new Index<User>();

  /** @param driverName Only what this driver has created can be unclaimed. */
  constructor(
    objects: ClusterObjects,
    private readonly states: States,
    private readonly driverName: string,
  ) {
    this.#addCosiClaims(objects);
    this.#addObjectBucketClaims(objects);
    for (const access of objects.accesses) {
      const user = userOf(bucketAccessKind, access);
      this.#byUser.add(plainUserName(stringAt(access, "status", "accountID") ?? "") || undefined, user);
      this.#byGrant.add(`ba-${access.metadata.uid ?? ""}`, user);
    }
  }

  account(entry: InventoryEntry, { name, record, createdAt }: StoredEntry): InventoryEntry {
    const [access] = [...this.#byGrant.get(record[TAG.account]), ...this.#byUser.get(plainUserName(name))];
    return {
      ...entry,
      status: statusInCluster(entry, access !== undefined, this.driverName),
      access: access?.object,
      createdAt: createdAt ?? access?.createdAt,
    };
  }

  /**
   * @param accounts The results of {@link account}.
   * @param holders By entry. A bucket without them is never unclaimed.
   * @returns The entries in the same order, and those that only their holders can decide.
   */
  buckets(
    entries: readonly InventoryEntry[],
    accounts: readonly InventoryEntry[],
    holders?: ReadonlyMap<InventoryEntry, BucketHolders>,
  ): { buckets: InventoryEntry[]; undecided: InventoryEntry[] } {
    const keys = new Index<InventoryEntry>();
    for (const account of accounts) keys.add(account.bucket, account);
    const undecided: InventoryEntry[] = [];
    const buckets = entries.map((entry): InventoryEntry => {
      const names = [entry.name, ...(entry.aliases ?? []), entry.id];
      const find = <T>(index: Index<T>) => [...new Set(names.flatMap((name) => index.get(name)))];
      const claims = find(this.#claims).map(({ object }) => object);
      const bucketObjects = find(this.#bucketObjects).map(({ object }) => object);
      const isBindable = find(this.#bucketObjects).some(({ isReleased }) => !isReleased);
      const status = statusInCluster(entry, claims.length > 0 || isBindable, this.driverName);
      const className = [...find(this.#bucketObjects), ...find(this.#claims)].find(
        (one) => one.className,
      )?.className;
      const listed = { ...entry, status, claims, bucketObjects, className };
      if (status !== "unclaimed") return listed;
      const accesses = find(this.states.grantedBuckets).map(({ urn }) => urn);
      const use = keyUse({ accounts: find(keys), accesses, holders: holders?.get(entry) });
      if (use === "none") return listed;
      if (use !== "unknown") return { ...listed, status: "in-use", ...use };
      undecided.push(entry);
      return { ...listed, status: entry.status };
    });
    return { buckets, undecided };
  }

  #addCosiClaims({ buckets, claims }: ClusterObjects): void {
    const storeNames = new Map<string, string[]>();
    const boundTo = new Index<string>();
    for (const bucket of buckets) {
      const { name } = bucket.metadata;
      const ids = [stringAt(bucket, "status", "bucketID"), stringAt(bucket, "spec", "existingBucketID")];
      const names = [name, ...ids.filter((id) => id !== null)];
      storeNames.set(name, names);
      const [namespace, claim, uid] = ["namespace", "name", "uid"].map(
        (key) =>
          stringAt(bucket, "spec", "bucketClaim", key) ?? stringAt(bucket, "spec", "bucketClaimRef", key),
      );
      const user = userOf(bucketKind, bucket, claim ? { namespace, name: claim } : undefined);
      for (const each of names) this.#bucketObjects.add(each, user);
      boundTo.add(uid ?? undefined, name);
    }
    for (const claim of claims) {
      const { uid = "" } = claim.metadata;
      const className = stringAt(claim, "spec", "bucketClassName") ?? "";
      const objectNames = [
        ...boundTo.get(uid),
        stringAt(claim, "status", "bucketName") ?? stringAt(claim, "status", "boundBucketName"),
        stringAt(claim, "spec", "existingBucketName"),
        // A claim can have lost both its status and its Bucket. The name depends on the controller's version.
        `bc-${uid}`,
        bucketNameOf("v0.2.2", uid, className),
        bucketNameOf("v0.2.0", uid, className),
      ].filter((name) => name !== null);
      const user = userOf(bucketClaimKind, claim);
      for (const name of objectNames.flatMap((each) => storeNames.get(each) ?? each))
        this.#claims.add(name, user);
    }
  }

  #addObjectBucketClaims({ objectBuckets, objectBucketClaims }: ClusterObjects): void {
    const boundTo = new Index<string>();
    for (const objectBucket of objectBuckets) {
      const { endpoint, claimRef } = readObjectBucket(objectBucket);
      this.#bucketObjects.add(endpoint.bucketName, userOf(objectBucketKind, objectBucket, claimRef));
      boundTo.add(claimRef?.uid, endpoint.bucketName);
    }
    for (const claim of objectBucketClaims) {
      const user = userOf(objectBucketClaimKind, claim);
      for (const name of [
        stringAt(claim, "spec", "bucketName") ?? undefined,
        ...boundTo.get(claim.metadata.uid),
      ])
        this.#claims.add(name, user);
    }
  }
}

function userOf({ kind }: KubernetesKind, object: KubernetesObject, claim?: ObjectReference): User {
  const { namespace, name, deletionTimestamp } = object.metadata;
  return {
    object: { kind, namespace, name, deletionTimestamp, boundTo: claim && pathOf(claim) },
    createdAt: stringAt(object, "metadata", "creationTimestamp") ?? undefined,
    isReleased: hasAnnotation(object, claimDeletedAnnotation),
    className:
      stringAt(object, "spec", "bucketClassName") ??
      stringAt(object, "spec", "storageClassName") ??
      undefined,
  };
}
