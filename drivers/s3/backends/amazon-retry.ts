import { pRetry } from "../../../gen/libraries";

/** The pauses add up to about 11 seconds. */
const BACKOFF = { retries: 5, minTimeout: 100, factor: 4, maxTimeout: 4500 };

/** Repeats a request that AWS rejects until a lifted block, a new principal or a new permission has propagated. */
export function retrying<T>(isTemporary: (error: unknown) => boolean, request: () => Promise<T>): Promise<T> {
  return pRetry(request, { ...BACKOFF, shouldRetry: ({ error }) => isTemporary(error) });
}
