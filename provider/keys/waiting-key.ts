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
  /** When it was replaced. */
  readonly since: string;
  /** The `checksum` output while it was the current account. */
  readonly checksum: string | null;
  /** This and the following fields are absent in the state of release 0.4.0. */
  readonly cause?: "routine" | "trigger";
  /** The overlap that was last announced. It holds while the program sets none. */
  readonly overlapHours?: number;
  readonly grantedAt?: string | null;
  /** Its record, if a refresh found it in the store and no state listed it. */
  readonly untracked?: { readonly bucketId: string; readonly lineage: string; readonly isNewer: boolean };
  /** A later state granted it, and no update has run since a refresh found it. So no `trigger` has changed for it. */
  readonly isFromLaterState?: boolean;
  /** The Secrets that had it, which may have been renamed since. */
  readonly secrets?: readonly { readonly namespace: string; readonly name: string }[];
  /** By this time the Secret had a newer key. */
  readonly overwrittenAt?: string;
  /** It was listed only for Pods. If they left sooner than expected, the same update has revoked it. */
  readonly mayBeRevoked?: boolean;
  /** A failed update was to revoke it even if Pods used it, and the retry's program keeps it. */
  readonly wasDueDespitePods?: boolean;
}

const hourInMilliseconds = 3_600_000;

/** The waiting keys of a stored access. Release 0.4.0 stored no cause, so with a trigger its keys count as leaked. */
export function waitingKeysOf<Key extends Partial<WaitingKey>>(stored: {
  readonly retiredAccounts?: readonly Key[] | undefined;
  readonly rotation?: RotationSchedule | undefined;
}): Key[] {
  const { trigger, overlapHours = 0 } = stored.rotation ?? {};
  const cause = trigger === undefined ? "routine" : "trigger";
  return (stored.retiredAccounts ?? []).map((key) => ({ cause, overlapHours, ...key }));
}

/** The end of a key's overlap in milliseconds since the epoch. Infinite while the input is unknown, and 0 without one. */
export function overlapEnd(
  key: Pick<WaitingKey, "since" | "overlapHours">,
  rotation: RotationSchedule | undefined,
): number {
  if (isUnknown(rotation) || isUnknown(rotation?.overlapHours)) return Infinity;
  const hours = rotation?.overlapHours ?? key.overlapHours ?? 0;
  return hours === 0 ? 0 : Date.parse(key.since) + hours * hourInMilliseconds;
}

/** @param wasWaiting An earlier update replaced the key. */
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
