import { setTimeout as pause } from "node:timers/promises";

/**
 * Waits for a permission or policy change to take effect. The API server reads both from a cache.
 *
 * @param what Describes the condition in the error.
 * @throws Error after 30 seconds.
 */
export async function untilHeeded(what: string, isSo: () => Promise<boolean>): Promise<void> {
  for (const deadline = Date.now() + 30_000; !(await isSo());) {
    if (Date.now() > deadline) throw new Error(`the API server does not heed it: ${what}`);
    await pause(100);
  }
}
