import type { ErrorCode } from "../util/errors";

/** Something that fails the update, but only once every old key has ended. This is a stored format. */
export interface DeferredFailure {
  readonly code: Extract<ErrorCode, "KeyStillValid" | "OldKeyInUse" | "RoleCanLogIn" | "WorkloadUnavailable">;
  /** The account, the role or the workload that the error names. */
  readonly subject: string;
  /** For `RoleCanLogIn`: the statements that disable the role. It is never read from a note, which others can edit. */
  readonly sql?: string | undefined;
  /** A rollout is replacing the workload's Pods, so another restart would not help. */
  readonly isRollingOut?: boolean;
  /** For `OldKeyInUse`: the key's ID, the Secrets that had it, and the time by which the workload's Pods had read it. */
  readonly held?: {
    readonly key: string;
    readonly secrets: readonly { readonly namespace: string; readonly name: string }[];
    readonly readBy: number;
  };
  /** For `WorkloadUnavailable`: the workload as `<kind>/<name>`, and the replicas that it had available. */
  readonly expected?: { readonly workload: string; readonly replicas: number };
}

/** The deletes of replaced accesses in this run. Each access is given as its record, and each state entry by its name. */
export class OldKeys {
  readonly failures: DeferredFailure[] = [];
  /** The IDs of the keys about which this run has decided. What an earlier run has noted about them is outdated. */
  readonly decided = new Set<string>();
  /** The records of the accesses on whose Secrets this run has noted a failure. */
  readonly noted = new Set<object>();
  /** When the first delete of a replaced entry began. Pulumi had updated all workloads by then. */
  firstDeleteAt: number | undefined;
  /** A `trigger` has changed. A slow rollout could then delay the delete of a leaked key, so no wait is prolonged. */
  hasNewTrigger = false;
  /** The IDs of the revoked keys that were recorded on the Secrets which this run has deleted. */
  readonly revoked = new Set<string>();
  /** True for an entry whose delete has ended. */
  readonly #deletes = new Map<object, Map<string, boolean>>();

  /** With the option `deleteBeforeReplace`, the delete has already ended. */
  expectDelete(access: object, name: string): void {
    const entries = this.#of(access);
    entries.getOrInsert(name, false);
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
    return this.#deletes.getOrInsertComputed(access, () => new Map<string, boolean>());
  }
}
