import type { GrantedCredentials } from "../contracts/credentials/reader";
import type { ExpectedStore } from "../contracts/metadata";
import type { RotationSchedule } from "../keys/waiting-key";
import type { Account } from "./access-records";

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

/** An account that stays valid until its replacement is in use. */
export interface ReplacedAccount {
  readonly account: Account;
  readonly name: string;
  /** Only in a rotation, which derives the new name from it. */
  readonly firstName?: string | undefined;
  readonly accountId: string | null;
  /** Adopted accounts are never revoked. */
  readonly adopted: boolean;
  /** For comparing what the old and the new key can do. */
  readonly granted?: GrantedCredentials | null;
  /** One of its additional buckets is replaced. */
  readonly losesBucket?: boolean;
  /** The new account must be granted in the same store. */
  readonly store?: ExpectedStore | undefined;
}

/** The stored rotation of an access, if it has one. */
export interface RecordedRotation {
  readonly rotation?: (Rotation & { readonly since?: string | undefined }) | undefined;
}
