import type { KubernetesFailure } from "./kubernetes-error";

/** For connection errors and HTTP 500. Takes about 3 seconds. */
const maxAttempts = 5;
const firstDelayMs = 200;
const maxDelayMs = 5_000;

/** Connection errors that are worth retrying. */
const connectionCodes = new Set([
  "EAI_AGAIN",
  "ECONNREFUSED",
  "ECONNRESET",
  "EHOSTUNREACH",
  "ENETUNREACH",
  "EPIPE",
  "ETIMEDOUT",
]);
/** The server is overloaded, or restarting behind a proxy. */
const unavailableStatuses = new Set([429, 502, 503, 504]);

/** Milliseconds until the next attempt, or `undefined` to give up. */
export function retryDelay(
  { code, reason, retryAfterMs = 0 }: Pick<KubernetesFailure, "code" | "reason" | "retryAfterMs">,
  attempts: number,
): number | undefined {
  const isUnavailable = code !== undefined && unavailableStatuses.has(code);
  const isTransient = code === undefined ? connectionCodes.has(reason) : code === 500;
  if (!isUnavailable && !(isTransient && attempts < maxAttempts)) return undefined;
  return Math.max(Math.min(firstDelayMs * 2 ** (attempts - 1), maxDelayMs), retryAfterMs);
}

/** Converts a `Retry-After` header, in seconds or as a date, to milliseconds. */
export function readRetryAfter(value: string | undefined, now = Date.now()): number | undefined {
  if (value === undefined) return undefined;
  const wait = /^\d+$/.test(value.trim()) ? Number(value) * 1000 : Date.parse(value) - now;
  return Number.isNaN(wait) ? undefined : Math.max(0, wait);
}
