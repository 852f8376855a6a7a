// When a key was issued and when it is replaced, for `status` and for the annotations of its Secret.
import { renewalTime, type ExpiryOutputs } from "../contracts/credentials/expiry";
import type { KeyTimes, RotationSchedule } from "./waiting-key";

const dayInMilliseconds = 86_400_000;

interface StoredKey extends ExpiryOutputs {
  readonly rotation?: RotationSchedule | undefined;
  /** Absent in controller mode, where the schedule starts with the grant. */
  readonly rotationSince?: string | undefined;
}

export function keyTimesOf(access: StoredKey): KeyTimes {
  const grantedAt = String(access.grantedAt);
  const due = [rotationTime(access.rotationSince ?? grantedAt, access.rotation), renewalTime(access)];
  return { issuedAt: timestamp(Date.parse(grantedAt)), rotatesAt: timestamp(Math.min(...due)) };
}

/** When a schedule that began at `since` is due, in milliseconds since the epoch. Infinite without one. */
export function rotationTime(since: string | undefined, schedule: RotationSchedule | undefined): number {
  const days = schedule?.everyDays;
  const time = typeof days === "number" ? Date.parse(since ?? "") + days * dayInMilliseconds : NaN;
  return Number.isNaN(time) ? Infinity : time;
}

/** Formats milliseconds since the epoch. Returns `null` for a value that is not a date. */
export function timestamp(time: number): string | null {
  const date = new Date(time);
  return Number.isNaN(date.getTime()) ? null : date.toISOString();
}
