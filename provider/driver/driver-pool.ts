import { setMaxListeners } from "node:events";
import { pLimit, type LimitFunction } from "../../gen/libraries";
import type { ClusterPool } from "../kubernetes/cluster-pool";
import { KeyedLock } from "../util/locks";
import type { Logger } from "../util/logger";
import { canonical } from "../util/values";
import type { Connection } from "./connection";
import { DriverProcesses, type SupervisedDriver } from "./process/supervised-driver";
import type { StoreRoute } from "./store-cluster";
import { locationKey, type ConnectionSettings } from "./settings";

/** The driver connections of a run, and the processes and locks that they share. */
export class DriverPool {
  readonly processes = new DriverProcesses();
  /** Filled by `connectionTo`, so that programs do not load the gRPC client. */
  readonly open = new Map<string, Connection>();
  /** The route that serves each driver whose store is behind a Service. */
  readonly routes = new Map<SupervisedDriver, Promise<StoreRoute>>();
  readonly #cancellation = new AbortController();
  /** Aborted when the user cancels the run. */
  readonly cancelled: AbortSignal = this.#cancellation.signal;
  readonly #bucketLock = new KeyedLock();
  readonly #limits = new Map<string, LimitFunction>();

  constructor(
    readonly log: Logger,
    readonly clusters: ClusterPool,
  ) {
    // Every call that waits for a retry listens.
    setMaxListeners(0, this.cancelled);
  }

  /** Stops retries and waits. Calls in flight continue, because cancelling one would leave its outcome unknown. */
  cancel(): void {
    this.#cancellation.abort();
  }

  /** Serializes the calls for one bucket across all connections to its driver (GRPC-037). */
  withBucketLock<T>(settings: ConnectionSettings, bucket: string, call: () => Promise<T>): Promise<T> {
    return this.#bucketLock.run(canonical([locationKey(settings), bucket]), call);
  }

  /** Enforces the smallest `maxConcurrentCalls` of all connections that have called the driver. */
  withCallSlot<T>(settings: ConnectionSettings, attempt: () => Promise<T>): Promise<T> {
    const key = locationKey(settings);
    const limit = this.#limits.getOrInsertComputed(key, () => pLimit(Infinity));
    limit.concurrency = Math.min(limit.concurrency, settings.maxConcurrentCalls ?? Infinity);
    return limit(attempt);
  }

  /** Closes all connections and stops the drivers that were started for them. */
  async close(): Promise<void> {
    await Promise.all([...this.open.values()].map((connection) => connection.close()));
    this.open.clear();
    this.#limits.clear();
    await this.processes.stopAll();
    for (const route of await Promise.allSettled(this.routes.values())) {
      if (route.status === "fulfilled") route.value.close();
    }
    this.routes.clear();
  }
}
