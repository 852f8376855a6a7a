import type { S3ClientConfig } from "@aws-sdk/client-s3";
import { isClockSkew, kindOf } from "./store-error";

/** A client's retry configuration. */
export type Attempts = Pick<S3ClientConfig, "maxAttempts" | "retryStrategy">;

/**
 * Retries only after a clock skew error. It proves that the request had no effect, and the SDK then corrects its
 * clock.
 */
export const ONCE: Attempts = {
  maxAttempts: 1,
  retryStrategy: {
    acquireInitialRetryToken: () => Promise.resolve(attempt(0)),
    refreshRetryTokenForRetry: (token, { error }) =>
      token.getRetryCount() === 0 && error?.$metadata?.clockSkewCorrected === true && isRejected(error)
        ? Promise.resolve(attempt(1))
        : Promise.reject(new Error("the request is sent once")),
    recordSuccess: () => undefined,
  },
};

function isRejected(error: unknown): boolean {
  return isClockSkew(error) || ["unauthenticated", "permission-denied"].includes(kindOf(error));
}

function attempt(count: number): { getRetryCount: () => number; getRetryDelay: () => number } {
  return { getRetryCount: () => count, getRetryDelay: () => 0 };
}
