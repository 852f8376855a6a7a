import { RolloutProgress } from "./rollout-progress";

/** The restarts of one workload in this run. */
export interface RestartAttempts {
  /** The values that were written to its Pod template. */
  readonly annotation?: string | undefined;
  readonly label?: string | undefined;
  /** A copy of the workload with a lower generation lacks the last write. Infinite while that write is in flight. */
  readonly generation: number;
  readonly at: number;
}

/** The restarts of this run. All Secrets share them, so that a workload restarts once. */
export class Restarts {
  /** By the workload's cluster, kind and path. */
  readonly attempts = new Map<string, RestartAttempts>();
  /** Why the API server has rejected a restart that the program did not ask for, by the same keys. It is not repeated. */
  readonly denials = new Map<string, string>();
  /** The workloads that a warning has named, each with its Secret. */
  readonly reported = new Set<string>();
  /** The records of the accesses of which Pulumi has deleted an entry. */
  readonly deleted = new WeakSet<object>();
  readonly #progress = new WeakMap<object, RolloutProgress>();

  /** All waits for the workloads of an access share it. @param access The record of the access. */
  progressOf(access: object): RolloutProgress {
    return this.#progress.getOrInsertComputed(access, () => new RolloutProgress());
  }
}
