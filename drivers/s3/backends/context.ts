import type { KeyedLock } from "../../../provider/util/locks";
import type { Log } from "../../common/log";
import type { StoreConfig } from "../config";
import type { RecentWrites } from "../core/recent-writes";
import type { Store } from "../core/store";

/** The dependencies of a backend. */
export interface BackendContext {
  /** The driver's name. */
  readonly driver: string;
  readonly config: StoreConfig;
  readonly store: Store;
  readonly lock: KeyedLock;
  readonly recent: RecentWrites;
  readonly log: Log;
}
