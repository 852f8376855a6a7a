import { AsyncLocalStorage } from "node:async_hooks";
import type { ExpectedStore } from "../../contracts/metadata";

/** Overrides the store check. It is a variable because `destroy` runs no program. */
export const acceptStoreVariable = "PULUMI_COSI_ACCEPT_STORE";

/** The store of the resource that is being created, updated or deleted. */
export interface StoreScope {
  readonly expected: ExpectedStore | undefined;
  /** The identity that the last successful call reported. */
  reported?: string;
}

/** Covers every call of one resource operation, so that no contract or API model can omit the check. */
export const storeScope = new AsyncLocalStorage<StoreScope>();
