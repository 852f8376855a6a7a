import type { ErrorCode } from "../util/errors";

/** Something that fails the update, but only once every old key has ended. */
export interface DeferredFailure {
  readonly code: Extract<ErrorCode, "KeyStillValid" | "OldKeyInUse" | "WorkloadUnavailable">;
  /** The accounts or the workloads that the error names. */
  readonly subjects: readonly string[];
  /** A rollout is replacing the Pods of those workloads, so another restart would not help. */
  readonly isRollingOut?: boolean;
}

/** The deletes of replaced accesses in this run. Each access is given as its record, and each state entry by its name. */
export class OldKeys {
  readonly failures: DeferredFailure[] = [];
  /** A `trigger` has changed. A slow rollout could then delay the delete of a leaked key, so no wait is prolonged. */
  hasNewTrigger = false;
  /** The IDs of the revoked keys that were recorded on the Secrets which this run has deleted. */
  readonly revoked = new Set<string>();
  /** True for an entry whose delete has ended. */
  readonly #deletes = new Map<object, Map<string, boolean>>();

  /** With the option `deleteBeforeReplace`, the delete has already ended. */
  expectDelete(access: object, name: string): void {
    const entries = this.#of(access);
    entries.set(name, entries.get(name) ?? false);
  }

  finishDelete(access: object, name: string): void {
    this.#of(access).set(name, true);
  }

  /** The entries that are being deleted or have yet to be, of one access or of all. */
  remaining(access?: object): string[] {
    const all = access === undefined ? [...this.#deletes.values()] : [this.#of(access)];
    return all.flatMap((entries) => [...entries].flatMap(([name, hasEnded]) => (hasEnded ? [] : name)));
  }

  #of(access: object): Map<string, boolean> {
    const entries = this.#deletes.get(access) ?? new Map<string, boolean>();
    this.#deletes.set(access, entries);
    return entries;
  }
}
