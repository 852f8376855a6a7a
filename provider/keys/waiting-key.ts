// The stored form of a waiting key, which the providers and the commands read.
import type { RevokeFacts, WhenInUse } from "./decision";
import { isUnknown, sameValue } from "../util/values";

/** When to rotate the credentials of an access, and what happens to the old ones. */
export interface RotationSchedule {
  trigger?: string | number | boolean;
  everyDays?: number;
  overlapHours?: number;
  whenInUse?: WhenInUse;
  waitSeconds?: number;
}

/** The times of the current key, in RFC 3339 format. */
export interface KeyTimes {
  /** `null` for an adopted key, and in older states. */
  readonly issuedAt: string | null;
  /** The first update after this time rotates the key or renews the token. `null` if none does. */
  readonly rotatesAt: string | null;
}

/** An old key that is still valid. The output `retiredAccounts` of the current account lists it. Times are RFC 3339. */
export interface WaitingKey {
  /** The name that was sent to the driver, or in controller mode that of the BucketAccess object. */
  readonly name: string;
  readonly accountId: string;
  /** When the key was replaced. */
  readonly since: string;
  /** The access's `checksum` output while this key was the current one. Pods may have it in an annotation. */
  readonly checksum: string | null;
  /** This and the following fields are absent in the state of release 0.4.0. */
  readonly cause?: "routine" | "trigger" | "narrowing";
  /** The last value of `rotation.overlapHours`. It still applies to this key if the program removes the input. */
  readonly overlapHours?: number;
  readonly grantedAt?: string | null;
  /** A time before the Secret first had the key, by the API server's clock. Up to 0.11.0, only an adopted key has it. */
  readonly adoptedAt?: string;
  /** The account's record in the store. Present if a refresh found the account there and no state entry listed it. */
  readonly untracked?: { readonly bucketId: string; readonly lineage: string; readonly isNewer: boolean };
  /**
   * The key is newer than the imported state, and no update has run since a refresh found it. The program's `trigger` may
   * differ from the outdated state only because it caused this very key, so the difference does not mark the key as leaked.
   */
  readonly isFromLaterState?: boolean;
  /** The Secrets that had the key. The access may have moved to another Secret since. */
  readonly secrets?: readonly { readonly namespace: string; readonly name: string }[];
  /** A time by which a newer key had replaced this one in the Secret. Pods that started later do not hold this key. */
  readonly overwrittenAt?: string;
  /**
   * The update listed the key because it expected Pods to keep using it. If those Pods exited first, the last step of that
   * update revoked the key, and could no longer change this list.
   */
  readonly mayBeRevoked?: boolean;
  /**
   * The update expected to restart the key's Pods and revoke it, and listed it only in case that restart failed. The Secret
   * records whether it was revoked (see revoked-keys.ts).
   */
  readonly isProvisional?: boolean;
  /**
   * A failed update was going to revoke the key even while Pods used it, and the retry's program keeps the key instead.
   * So a Pod that still has the key does not prove that the key is valid.
   */
  readonly wasDueDespitePods?: boolean;
}

const hourInMilliseconds = 3_600_000;

/**
 * The waiting keys of a stored access. Release 0.4.0 did not store why a key was replaced. If the access has a trigger, the
 * trigger may have been the cause, so such a key counts as leaked.
 */
export function waitingKeysOf<Key extends Partial<WaitingKey>>(stored: {
  readonly retiredAccounts?: readonly Key[] | undefined;
  readonly rotation?: RotationSchedule | undefined;
}): Key[] {
  const { trigger, overlapHours = 0 } = stored.rotation ?? {};
  const cause = trigger === undefined ? "routine" : "trigger";
  return (stored.retiredAccounts ?? []).map((key) => ({ cause, overlapHours, ...key }));
}

/**
 * The end of a key's overlap in milliseconds since the epoch. It is 0 for a key without an overlap, and `Infinity` in a
 * preview that does not know `overlapHours` yet.
 */
export function overlapEnd(
  key: Pick<WaitingKey, "since" | "overlapHours">,
  rotation: RotationSchedule | undefined,
): number {
  if (isUnknown(rotation) || isUnknown(rotation?.overlapHours)) return Infinity;
  const hours = rotation?.overlapHours ?? key.overlapHours ?? 0;
  return hours === 0 ? 0 : Date.parse(key.since) + hours * hourInMilliseconds;
}

/**
 * Whether the key's overlap is running, or the program has cancelled it with `overlapHours: 0`.
 *
 * @param wasWaiting An earlier update replaced the key. Only such a key has an overlap that can be cancelled.
 */
export function overlapOf(
  key: Pick<WaitingKey, "since" | "overlapHours">,
  rotation: RotationSchedule | undefined,
  wasWaiting: boolean,
  now: number,
): RevokeFacts["overlap"] {
  if (wasWaiting && rotation?.overlapHours === 0) return "cancelled";
  return now < overlapEnd(key, rotation) ? "running" : undefined;
}

/** True if the trigger was added or changed. */
export function isTriggered(
  before: RotationSchedule | undefined,
  after: RotationSchedule | undefined,
): boolean {
  const trigger = after?.trigger;
  return trigger !== undefined && !isUnknown(trigger) && !sameValue(before?.trigger, trigger);
}
