import {
  type ExpectedOwners,
  type ExpectedStore,
  noOverride,
  type Presence,
  type RecordState,
} from "../../../provider/contracts/metadata";
import { sha256 } from "../../../provider/util/values";
import { DriverError } from "../driver-error";
import { warnCaller } from "./call-warnings";
import { parseStrings } from "./caller";
import { OwnerGuard } from "./owner-guard";

/** Read-only access to the facts that identify a driver's store. */
export interface StoreProbe {
  readonly address: string;
  /** Who the driver logs in as. It separates the tenants of one address if the store has no ID. */
  readonly principal: string;
  /** An ID that does not depend on the address, if the store has one. */
  id(): Promise<string | undefined>;
  /**
   * The IDs that a self-hosted store generated with its volumes. A store that shares one of them is the same. Unlike
   * `id`, they do not rule out a move. Empty if there are none, or if the driver may not read them.
   */
  instanceIds?(): Promise<readonly string[]>;
  /** Returns undefined if the store has no such bucket. */
  bucket(bucketId: string): Promise<Ownership | undefined>;
  /** Returns undefined if the store has no such account. */
  account(bucketId: string, accountId: string): Promise<Ownership | undefined>;
  /** As `bucket`, but undefined if the data is gone. Only for a store in which a record can outlive its object. */
  existingBucket?(bucketId: string): Promise<Ownership | undefined>;
  /** Says where the running call's bucket is, if the store still has it under another name. */
  explainAbsence?(bucketId: string): Promise<string | undefined>;
  hasAccount(bucketId: string, accountId: string): Promise<boolean>;
  /**
   * Explains how to restore the records, if the store has a copy of the driver's objects that has lost them. Accepting
   * such a store would leave objects that the driver can no longer manage, so only a removal may do that.
   */
  explainMissingRecords?(bucketId: string, accountId?: string): Promise<string | undefined>;
  /**
   * Explains how to restore the rights of an account, if the store has a copy of it that has lost some.
   *
   * @param isReplaced - only the rights that its successor would lack matter.
   */
  explainLostRights?(accountId: string, isReplaced: boolean): Promise<string | undefined>;
}

/** The caller for which a bucket or account was created, if the store has a record of that. */
export interface Ownership {
  readonly owner: string | undefined;
  /** The store has no place for a record. */
  readonly cannotBeRecorded?: boolean;
  /** Absent if a bucket of the driver may have no record in this store. */
  readonly hasRecord?: boolean;
}

interface Found {
  readonly presence: Presence;
  readonly record?: RecordState;
}

/** Callers keep this as JSON in their state. */
interface StoreIdentity {
  readonly address: string;
  readonly principal: string;
  readonly id?: string | undefined;
  /** Comma-separated. Absent in the state of release 0.4.0. */
  readonly instance?: string | undefined;
}

/** The result of a passed check. */
export interface VerifiedStore {
  /** The instance that the resource is known to belong to. */
  readonly instance: string | undefined;
  /** The recorded address, if the user has accepted this store although it has no record of the resource. */
  readonly formerStore?: string;
}

/** A driver can outlive the volume of its store. */
const INSTANCE_CACHE_MS = 60_000;

/** The call is for a resource in another store. */
export class WrongStoreError extends DriverError {
  /** @param override - accepts exactly this pair of stores. */
  constructor(
    message: string,
    readonly override: string,
  ) {
    super("failed-precondition", message);
  }
}

/** Keeps calls from the wrong store, where a delete or revoke would find nothing and report success. */
export class StoreGuard {
  /** The resources that this store is known to hold, so that the retry of a finished delete passes too. */
  readonly #verified = new Set<string>();
  #id: Promise<string | undefined> | undefined;
  #instance: { readonly value: Promise<string | undefined>; readonly expiry: number } | undefined;

  constructor(private readonly store: StoreProbe) {}

  /** The identity for the caller to record. Never fails, because the call has already succeeded. */
  async identity(verified?: VerifiedStore): Promise<string> {
    const instance = verified ? verified.instance : await this.#storeInstance().catch(() => undefined);
    return JSON.stringify({ ...this.#identityWith(await this.#storeId().catch(() => undefined)), instance });
  }

  /** @throws WrongStoreError unless this is the expected store. */
  async verify(expected: ExpectedStore, owners?: ExpectedOwners): Promise<VerifiedStore> {
    const { identity, owner, bucketId, accountId, accepted = "" } = expected;
    const recorded = parseStrings<StoreIdentity>(identity, ["address", "principal"]);
    const current = this.#identityWith(recorded.id === undefined ? undefined : await this.#storeId());
    const instance = await this.#storeInstance().catch((error: unknown) => {
      if (recorded.instance !== undefined) throw error;
      return undefined;
    });
    const sameAddress = recorded.address === current.address;
    const samePlace = sameAddress && isSameInstance(recorded.instance, instance) !== false;
    const hasIds = current.id !== undefined;
    const sameTenant = hasIds ? recorded.id === current.id : recorded.principal === current.principal;
    const passed = async (): Promise<VerifiedStore> => {
      if (!samePlace) return { instance };
      if (instance === undefined || recorded.instance !== undefined)
        return { instance: instance ?? recorded.instance };
      // An older state must not be bound to whichever store has the address today.
      const hasRecord = await this.#holds(expected, owners, false).catch(() => false);
      return { instance: hasRecord ? instance : undefined };
    };
    if (samePlace && sameTenant) return passed();

    // One value covers the resources with and without a recorded instance.
    const pair = [{ ...recorded, instance: undefined }, current.address, current.id ?? instance];
    const override = shortHash(JSON.stringify(pair));
    const isAccepted = accepted.split(",").includes(override);

    // An ID alone decides nothing: a clone keeps it, and an upgrade in place can change it.
    const isUnrelated = hasIds && !sameTenant && !sameAddress;
    if (isAccepted || !isUnrelated) {
      const resource = JSON.stringify([identity, instance, owner, bucketId, accountId]);
      if (this.#verified.has(resource) || (await this.#holds(expected, owners, samePlace))) {
        this.#verified.add(resource);
        // Without IDs, any other address may be that of a copy.
        if (!(hasIds ? sameTenant : sameAddress)) await this.#requireRights(expected);
        return passed();
      }
    }
    // On the server that has issued an account, a missing record was overwritten, and no other server has it.
    const copiedAccount = hasIds && sameTenant ? undefined : accountId;
    const missingRecords =
      bucketId === undefined ? undefined : await this.store.explainMissingRecords?.(bucketId, copiedAccount);
    if (isAccepted && (missingRecords === undefined || expected.intent === "remove"))
      return { instance, formerStore: recorded.address };
    const difference = sameAddress
      ? "another account or server at that address"
      : `the store at ${current.address}`;
    throw new WrongStoreError(
      `the resource belongs to the store at ${recorded.address}, but the driver is configured for ${difference}, which ` +
        (isUnrelated ? "has another ID" : "has no record of it") +
        (missingRecords === undefined ? "" : `; ${missingRecords}`),
      override,
    );
  }

  /** Looks for the object that the caller has asked about. Call it after {@link verify}. */
  async find(expected: ExpectedStore, owners?: ExpectedOwners): Promise<Found | undefined> {
    const { find, identity, bucketId, accountId } = expected;
    if (find === undefined || bucketId === undefined) return undefined;
    if (find === "bucket") return this.#findBucket(bucketId, owners);
    if (accountId === undefined) return undefined;
    if (await this.store.hasAccount(bucketId, accountId)) return { presence: "present" };
    // The caller replaces a missing key, so an equal address is not enough.
    const { id, instance } = parseStrings<StoreIdentity>(identity, []);
    const isProven =
      (id !== undefined && id === (await this.#storeId())) ||
      (instance !== undefined && isSameInstance(instance, await this.#storeInstance()) === true) ||
      (await this.#holds({ ...expected, accountId: undefined }, owners, false));
    return { presence: isProven ? "missing" : "unproven" };
  }

  /** @throws WrongStoreError if the caller would hand out a key that this copy of its store denies. */
  async #requireRights({ accountId, intent }: ExpectedStore): Promise<void> {
    if (accountId === undefined || (intent !== "keep" && intent !== "create")) return;
    const problem = await this.store.explainLostRights?.(accountId, intent === "create");
    if (problem !== undefined) throw new WrongStoreError(problem, noOverride);
  }

  /** If the caller's bucket has lost its name, another bucket that has the name now must not pass for it. */
  async #findBucket(bucketId: string, owners: ExpectedOwners | undefined): Promise<Found> {
    const guard = new OwnerGuard(owners);
    const explanation = await guard.run(() => this.store.explainAbsence?.(bucketId));
    if (explanation !== undefined) {
      warnCaller(`${explanation}.`);
      return { presence: "missing" };
    }
    if (this.store.existingBucket) {
      const found = await this.store.existingBucket(bucketId);
      if (found === undefined) return { presence: "missing" };
      // Such a record can show that another stack has taken the data, but not that the data is the caller's.
      return {
        presence: "present",
        ...(!guard.allows("bucket", bucketId, found.owner) && { record: "other" }),
      };
    }
    const bucket = await this.store.bucket(bucketId);
    if (bucket?.hasRecord === undefined) return { presence: bucket ? "present" : "missing" };
    if (!bucket.hasRecord) return { presence: "present", record: "none" };
    return { presence: "present", record: guard.allows("bucket", bucketId, bucket.owner) ? "own" : "other" };
  }

  /** True if the store has the caller's resource. */
  async #holds(
    { bucketId, accountId, owner }: ExpectedStore,
    expected: ExpectedOwners | undefined,
    samePlace: boolean,
  ): Promise<boolean> {
    if (bucketId === undefined) return false;
    const isOwn = (found: Ownership | undefined) =>
      found?.owner !== undefined && [owner, ...(expected?.owners ?? [])].includes(found.owner);
    if (accountId !== undefined && isOwn(await this.store.account(bucketId, accountId))) return true;
    // A bucket can be copied to another store without its accounts.
    if (accountId !== undefined && !samePlace) return false;
    const bucket = await this.store.bucket(bucketId);
    // An adopted bucket has no record of the caller. New credentials at the same address only have to find it.
    const isAdopted = accountId === undefined && expected?.buckets.includes(bucketId) === false;
    const needsNoRecord = isAdopted || (accountId === undefined && bucket?.cannotBeRecorded === true);
    return isOwn(bucket) || (samePlace && needsNoRecord && bucket !== undefined);
  }

  #identityWith(id: string | undefined): StoreIdentity {
    return { address: this.store.address, principal: shortHash(this.store.principal), id };
  }

  #storeId(): Promise<string | undefined> {
    return (this.#id ??= this.store.id().catch((error: unknown) => {
      this.#id = undefined;
      throw error;
    }));
  }

  #storeInstance(): Promise<string | undefined> {
    if (this.#instance !== undefined && Date.now() < this.#instance.expiry) return this.#instance.value;
    const value = Promise.resolve(this.store.instanceIds?.() ?? []).then(
      (ids) => (ids.length === 0 ? undefined : ids.join()),
      (error: unknown) => {
        this.#instance = undefined;
        throw error;
      },
    );
    this.#instance = { value, expiry: Date.now() + INSTANCE_CACHE_MS };
    return value;
  }
}

/** Undefined if either is unknown. */
function isSameInstance(one: string | undefined, other: string | undefined): boolean | undefined {
  return other === undefined ? undefined : one?.split(",").some((id) => other.split(",").includes(id));
}

function shortHash(text: string): string {
  return sha256(text, 8);
}
