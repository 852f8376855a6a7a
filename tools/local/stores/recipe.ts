import type { Report } from "../../toolchain/tool-source";
import type { ProcessOptions } from "../managed-process";
import type { LocalStore, StoreAccess } from "../store-access";

/** The resources reserved for one store. They are released when it stops or fails to start. */
export interface StoreSite {
  readonly folder: string;
  /** Free loopback ports. The first one is that of `access.endpoint`. */
  readonly ports: readonly number[];
  /** The S3 endpoint to serve, and the administrator's key to create. */
  readonly access: StoreAccess;
  readonly start: (options: Omit<ProcessOptions, "folder">) => Promise<void>;
  /** Reports the progress of downloads. */
  readonly report: Report;
}

/** How to start a single-node instance of one product. */
export interface StoreRecipe extends Pick<LocalStore, "product" | "backend"> {
  /** The number of ports it needs. */
  readonly ports: number;
  start(
    site: StoreSite,
  ): Promise<
    Pick<LocalStore, "version" | "admin" | "selfServiceKeys" | "shell" | "websiteEndpoint"> &
      Partial<StoreAccess>
  >;
}
