import { pRetry } from "../../../gen/libraries";
import { kindOf, sqlStateOf } from "./server-error";

const TIMEOUT_MS = 20_000;

/** Lets the sessions that queued behind one attempt run before the next. */
const PAUSE_MS = 300;

/** `dependent_objects_still_exist` */
const IN_USE = "2BP01";

/** Retries lock timeouts and concurrent updates for 20 seconds. */
export function retryWhileAborted<T>(task: () => Promise<T>): Promise<T> {
  return retryWhile((error) => kindOf(error) === "aborted", task);
}

/** Also retries while dependent objects exist. The task must look for them on each attempt. */
export function retryWhileInUse<T>(task: () => Promise<T>): Promise<T> {
  return retryWhile((error) => kindOf(error) === "aborted" || isInUse(error), task);
}

export function isInUse(error: unknown): boolean {
  return sqlStateOf(error) === IN_USE;
}

function retryWhile<T>(isRetryable: (error: unknown) => boolean, task: () => Promise<T>): Promise<T> {
  return pRetry(task, {
    shouldRetry: ({ error }) => isRetryable(error),
    retries: Infinity,
    maxRetryTime: TIMEOUT_MS,
    minTimeout: PAUSE_MS,
    factor: 1,
  });
}
