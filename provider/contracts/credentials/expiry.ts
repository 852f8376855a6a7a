// When a token with an expiry is renewed. The providers, the plugin and `review` share this decision.
import { isRecord } from "../../util/values";

/** Outputs of an access. They are untyped, because `review` reads them from a preview. */
export type ExpiryOutputs = Readonly<Partial<Record<"expiry" | "grantedAt" | "issued" | "renewal", unknown>>>;

/** A token that has expired or is in the last third of its lifetime. */
interface ExpiringToken {
  /** Such as `expired at 2027-01-02T03:04:05Z`. */
  readonly description: string;
  /** The next update grants a new one. */
  readonly renews: boolean;
}

/** A shorter token would be due again right after the update that renewed it. */
const minimumLifetimeMinutes = 10;

/** The renewal window if the state has no grant time. */
const defaultWindowMilliseconds = 86_400_000;

export function expiringToken(access: ExpiryOutputs, now = Date.now()): ExpiringToken | undefined {
  const { expiry } = access;
  if (typeof expiry !== "string" || !(now >= lastThird(access))) return undefined;
  return { description: describeExpiry(expiry, now), renews: renewalTime(access) <= now };
}

/** From when an update renews the token, in milliseconds since the epoch. Infinite if none does. */
export function renewalTime(access: ExpiryOutputs): number {
  const { issued = null, renewal } = access;
  const isStalled = isRecord(renewal) && renewal["stalled"] === true;
  const time = lastThird(access);
  // Credentials that are revoked individually are only rotated.
  return issued !== null || isStalled || Number.isNaN(time) ? Infinity : time;
}

function lastThird({ expiry, grantedAt }: ExpiryOutputs): number {
  const [start, end] = [Date.parse(String(grantedAt)), Date.parse(String(expiry))];
  return end - (Number.isNaN(start) ? defaultWindowMilliseconds : Math.max(end - start, 0) / 3);
}

export function describeExpiry(expiry: string, now = Date.now()): string {
  return `${Date.parse(expiry) <= now ? "expired" : "expires"} at ${expiry}`;
}

/** True if the token expires too soon to be worth renewing again. */
export function isShortLived(expiry: string | null, now = Date.now()): boolean {
  return expiry !== null && Date.parse(expiry) < now + minimumLifetimeMinutes * 60_000;
}
