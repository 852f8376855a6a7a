import { setTimeout as pause } from "node:timers/promises";

/**
 * Waits for a permission or policy change to take effect. The API server reads both from a cache.
 *
 * @param what Describes the condition in the error.
 * @throws Error after 30 seconds.
 */
export async function untilInEffect(what: string, isInEffect: () => Promise<boolean>): Promise<void> {
  for (const deadline = Date.now() + 30_000; !(await isInEffect());) {
    if (Date.now() > deadline) throw new Error(`the API server does not heed it: ${what}`);
    await pause(100);
  }
}
