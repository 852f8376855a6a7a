import { setTimeout as sleep } from "node:timers/promises";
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
  return retryWhile((error) => kindOf(error) === "aborted" || sqlStateOf(error) === IN_USE, task);
}

async function retryWhile<T>(isRetryable: (error: unknown) => boolean, task: () => Promise<T>): Promise<T> {
  const deadline = Date.now() + TIMEOUT_MS;
  for (;;) {
    try {
      return await task();
    } catch (error) {
      if (!isRetryable(error) || Date.now() > deadline) throw error;
      await sleep(PAUSE_MS);
    }
  }
}
