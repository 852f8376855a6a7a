import type { DriverProcess } from "../../../drivers/common/support/driver-process";
import type { Folders } from "../../../drivers/common/support/folders";

/** A store user or a database role. */
export interface BackendAccount {
  readonly name: string;
  /** The number of valid credentials. */
  readonly liveKeys: number;
  /** Whether a key from a Secret is valid. */
  readonly accepts: (key: string) => boolean | Promise<boolean>;
}

/** A bundled driver's process and a client for it. */
export interface RunningDriver {
  readonly driver: Pick<DriverProcess, "stop">;
  readonly client: { close(): void };
}

/** A backend used by only one driver, so that anything new in it belongs to the program. */
export interface Backend {
  /** Differs per lane, and can appear in objects and state. */
  readonly address: string;
  /** Excludes everything that currently exists from later listings. */
  ignorePresent(): Promise<void>;
  /** Names of the buckets or databases. */
  buckets(): Promise<string[]>;
  accounts(): Promise<BackendAccount[]>;
  /** Starts the bundled driver for this backend. */
  startDriver(folders: Folders): Promise<RunningDriver>;
  stop(): Promise<void>;
}
