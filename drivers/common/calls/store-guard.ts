import { createHash } from "node:crypto";
import type { ExpectedStore } from "../../../provider/contracts/metadata";
import { DriverError } from "../driver-error";

/** Read-only access to the facts that identify a driver's store. */
export interface StoreProbe {
  readonly address: string;
  /** Who the driver logs in as. It separates the tenants of one address if the store has no ID. */
  readonly principal: string;
  /** An ID that does not depend on the address, if the store has one. */
  id(): Promise<string | undefined>;
  /** The owners that this driver recorded in the store for the bucket and for its account. */
  owners(bucketId: string, accountId: string | undefined): Promise<readonly (string | undefined)[]>;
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
  /** Identities that are known to mean this store, even after the resource that proved it is deleted. */
  readonly #verified = new Set<string>();
  #id: Promise<string | undefined> | undefined;

  constructor(private readonly store: StoreProbe) {}

  /** The identity for the caller to record. Never fails, because the call has already succeeded. */
  async identity(): Promise<string> {
    return JSON.stringify(this.#identityWith(await this.#storeId().catch(() => undefined)));
  }

  /**
   * @param header - an {@link ExpectedStore} as JSON.
   * @throws WrongStoreError unless this is the expected store.
   */
  async verify(header: string): Promise<void> {
    const expected = parseStrings<ExpectedStore>(header, ["identity", "owner"]);
    if (this.#verified.has(expected.identity)) return;
    const recorded = parseStrings<StoreIdentity>(expected.identity, ["address", "principal"]);
    const current = this.#identityWith(recorded.id === undefined ? undefined : await this.#storeId());
    const sameAddress = recorded.address === current.address;
    const hasIds = current.id !== undefined;
    const sameTenant = hasIds ? recorded.id === current.id : recorded.principal === current.principal;
    if (sameAddress && sameTenant) return;

    const override = shortHash(JSON.stringify([recorded, current.address, current.id]));
    if (expected.accepted?.split(",").includes(override) === true) return;

    // An ID alone decides nothing: a clone keeps it, and an upgrade in place can change it.
    const isUnrelated = hasIds && !sameTenant && !sameAddress;
    if (!isUnrelated && (await this.#holds(expected))) this.#verified.add(expected.identity);
    if (this.#verified.has(expected.identity)) return;
    const difference = sameAddress
      ? "another account or server at that address"
      : `the store at ${current.address}`;
    throw new WrongStoreError(
      `the resource belongs to the store at ${recorded.address}, but the driver is configured for ${difference}, which ` +
        (isUnrelated ? "has another ID" : "has no record of it"),
      override,
    );
  }

  async #holds({ bucketId, accountId, owner }: ExpectedStore): Promise<boolean> {
    return bucketId !== undefined && (await this.store.owners(bucketId, accountId)).includes(owner);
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

/** Parses a JSON object whose values are all strings. */
function parseStrings<T extends object>(json: string, required: readonly (keyof T)[]): T {
  try {
    const parsed = JSON.parse(json) as T;
    const values: unknown[] = [
      ...required.map((key) => parsed[key]),
      ...(Object.values(parsed) as unknown[]),
    ];
    if (values.every((value) => typeof value === "string")) return parsed;
  } catch {
    // Reported below.
  }
  throw new DriverError("failed-precondition", "the store identity in the request metadata is malformed");
}
