import type { GrantedCredentials } from "../contracts/credentials/reader";
import type { ExpectedStore } from "../contracts/metadata";

/** When to rotate the credentials of an access. */
export interface RotationSchedule {
  trigger?: string | number | boolean;
  everyDays?: number;
}

/** A schedule and its progress. The timestamp is stored separately, because a saved plan cannot predict it. */
export interface Rotation extends RotationSchedule {
  /** Rotations so far. */
  generation: number;
  /** Name of the first account. Later names are derived from it. */
  firstName: string;
}

export interface PlannedRotation {
  /** Rotations so far. */
  generation: number;
  /** Start of the current generation, in RFC 3339 format. */
  since: string;
}

/** An access in the state, with the name of its account. */
export interface StoredAccess {
  /** The resource's name in the state. */
  readonly kept: string;
  readonly name: string;
}

/** An account that a rotation replaces. */
export interface RetiringAccount {
  readonly name: string;
  /** Name of the first account. Later names are derived from it. */
  readonly firstName: string;
  readonly accountId: string | null;
  /** Adopted accounts are never revoked. */
  readonly adopted: boolean;
  /** For comparing what the old and the new key can do. */
  readonly granted?: GrantedCredentials | null;
  /** The new account must be granted in the same store. */
  readonly store?: ExpectedStore | undefined;
}

/** The stored rotation of an access, if it has one. */
export interface RecordedRotation {
  readonly rotation?: (Rotation & { readonly since?: string | undefined }) | undefined;
}

/**
 * Carries rotation data from the first `check` and `diff` of a replacement to the second `check` and `create`,
 * which do not receive the old state.
 */
export class Rotations {
  readonly #plans = new Map<string, PlannedRotation & StoredAccess>();
  readonly #retiring = new Map<string, RetiringAccount>();
  readonly #recorded = new Map<string, RecordedRotation>();

  /** @param resource The resource's name in the program. */
  plan(resource: string, { generation, since, kept, name }: PlannedRotation & StoredAccess): void {
    this.#plans.set(resource, { generation, since, kept, name });
  }

  planned(resource: string): (PlannedRotation & StoredAccess) | undefined {
    return this.#plans.get(resource);
  }

  /**
   * Saves the stored rotation. An access that is replaced with its bucket is diffed, deleted and only then
   * checked, without old inputs.
   */
  record(resource: string, { rotation }: RecordedRotation): void {
    this.#recorded.set(resource, { rotation });
  }

  /** Returns `undefined` for a new resource. */
  recorded(resource: string): RecordedRotation | undefined {
    return this.#recorded.get(resource);
  }

  /** Records that an account will be revoked once its replacement is in use. */
  retire(kept: string, account: RetiringAccount): void {
    this.#retiring.set(kept, account);
  }

  /** The account that the resource's new account replaces. */
  retiring(resource: string): RetiringAccount | undefined {
    const plan = this.#plans.get(resource);
    return plan === undefined ? undefined : this.#retiring.get(plan.kept);
  }
}
