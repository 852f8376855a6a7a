import { createHash } from "node:crypto";
import type { ExpectedOwners, ExpectedStore } from "../../../provider/contracts/metadata";
import { DriverError } from "../driver-error";
import { parseStrings } from "./caller";

/** Read-only access to the facts that identify a driver's store. */
export interface StoreProbe {
  readonly address: string;
  /** Who the driver logs in as. It separates the tenants of one address if the store has no ID. */
  readonly principal: string;
  /** An ID that does not depend on the address, if the store has one. */
  id(): Promise<string | undefined>;
  /** Returns undefined if the store has no such bucket. */
  bucket(bucketId: string): Promise<Ownership | undefined>;
  /** Returns undefined if the store has no such account. */
  account(bucketId: string, accountId: string): Promise<Ownership | undefined>;
}

/** The caller for which a bucket or account was created, if the store has a record of that. */
export interface Ownership {
  readonly owner: string | undefined;
  /** The store has no place for a record. */
  readonly cannotBeRecorded?: boolean;
}

/** Callers keep this as JSON in their state. */
interface StoreIdentity {
  readonly address: string;
  readonly principal: string;
  readonly id?: string | undefined;
}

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

  constructor(private readonly store: StoreProbe) {}

  /** The identity for the caller to record. Never fails, because the call has already succeeded. */
  async identity(): Promise<string> {
    return JSON.stringify(this.#identityWith(await this.#storeId().catch(() => undefined)));
  }

  /**
   * @returns the recorded address, if the user has accepted this store although it has no record of the resource.
   * @throws WrongStoreError unless this is the expected store.
   */
  async verify(expected: ExpectedStore, owners?: ExpectedOwners): Promise<string | undefined> {
    const { identity, owner, bucketId, accountId, accepted = "" } = expected;
    const resource = JSON.stringify([identity, owner, bucketId, accountId]);
    const recorded = parseStrings<StoreIdentity>(identity, ["address", "principal"]);
    const current = this.#identityWith(recorded.id === undefined ? undefined : await this.#storeId());
    const sameAddress = recorded.address === current.address;
    const hasIds = current.id !== undefined;
    const sameTenant = hasIds ? recorded.id === current.id : recorded.principal === current.principal;
    if (sameAddress && sameTenant) return undefined;

    const override = shortHash(JSON.stringify([recorded, current.address, current.id]));
    const isAccepted = accepted.split(",").includes(override);

    // An ID alone decides nothing: a clone keeps it, and an upgrade in place can change it.
    const isUnrelated = hasIds && !sameTenant && !sameAddress;
    if (isAccepted || !isUnrelated) {
      if (this.#verified.has(resource) || (await this.#holds(expected, owners, sameAddress))) {
        this.#verified.add(resource);
        return undefined;
      }
    }
    if (isAccepted) return recorded.address;
    const difference = sameAddress
      ? "another account or server at that address"
      : `the store at ${current.address}`;
    throw new WrongStoreError(
      `the resource belongs to the store at ${recorded.address}, but the driver is configured for ${difference}, which ` +
        (isUnrelated ? "has another ID" : "has no record of it"),
      override,
    );
  }

  /** True if the store has the caller's resource. */
  async #holds(
    { bucketId, accountId, owner }: ExpectedStore,
    expected: ExpectedOwners | undefined,
    sameAddress: boolean,
  ): Promise<boolean> {
    if (bucketId === undefined) return false;
    const isOwn = (found: Ownership | undefined) =>
      found?.owner !== undefined && [owner, ...(expected?.owners ?? [])].includes(found.owner);
    if (accountId !== undefined && isOwn(await this.store.account(bucketId, accountId))) return true;
    // A bucket can be copied to another address without its accounts.
    if (accountId !== undefined && !sameAddress) return false;
    const bucket = await this.store.bucket(bucketId);
    // An adopted bucket has no record of the caller. New credentials at the same address only have to find it.
    const isAdopted = accountId === undefined && expected?.buckets.includes(bucketId) === false;
    const needsNoRecord = isAdopted || (accountId === undefined && bucket?.cannotBeRecorded === true);
    return isOwn(bucket) || (sameAddress && needsNoRecord && bucket !== undefined);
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
}

function shortHash(text: string): string {
  return createHash("sha256").update(text).digest("hex").slice(0, 8);
}
