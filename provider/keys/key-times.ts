// When a key was issued and when it is replaced, for `status` and for the annotations of its Secret.
import { renewalTime, type ExpiryOutputs } from "../contracts/credentials/expiry";
import type { KeyTimes, RotationSchedule } from "./waiting-key";

const dayInMilliseconds = 86_400_000;

interface StoredKey extends ExpiryOutputs {
  readonly rotation?: RotationSchedule | undefined;
  /** The start of the rotation schedule. Absent in controller mode, where the schedule starts with the grant. */
  readonly rotationSince?: string | undefined;
}

export function keyTimesOf(access: StoredKey): KeyTimes {
  const grantedAt = String(access.grantedAt);
  const due = [rotationTime(access.rotationSince ?? grantedAt, access.rotation), renewalTime(access)];
  return { issuedAt: timestamp(Date.parse(grantedAt)), rotatesAt: timestamp(Math.min(...due)) };
}

/**
 * When the next scheduled rotation is due, in milliseconds since the epoch. Without a schedule or its start, a rotation is
 * never due, so the result is `Infinity`.
 */
export function rotationTime(since: string | undefined, schedule: RotationSchedule | undefined): number {
  const days = schedule?.everyDays;
  const start = parseTime(since);
  return typeof days === "number" && start !== undefined ? start + days * dayInMilliseconds : Infinity;
}

/** Parses an RFC 3339 time to milliseconds since the epoch. Returns `undefined` for an absent or invalid value. */
export function parseTime(text: string | null | undefined): number | undefined {
  const time = Date.parse(text ?? "");
  return Number.isNaN(time) ? undefined : time;
}

/** Formats milliseconds since the epoch. Returns `null` for a value that is not a date. */
export function timestamp(time: number): string | null {
  const date = new Date(time);
  return Number.isNaN(date.getTime()) ? null : date.toISOString();
}
