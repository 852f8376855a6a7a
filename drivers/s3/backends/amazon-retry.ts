import { setTimeout as sleep } from "node:timers/promises";

const RETRY_MS = [100, 400, 1500, 3000, 5000];

/** Repeats a request that AWS rejects until a lifted block, a new principal or a new permission has propagated. */
export async function retrying<T>(
  isTemporary: (error: unknown) => boolean,
  request: () => Promise<T>,
): Promise<T> {
  for (const pause of RETRY_MS) {
    try {
      return await request();
    } catch (error) {
      if (!isTemporary(error)) throw error;
    }
    await sleep(pause);
  }
  return request();
}
