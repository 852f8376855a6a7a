// Tries a key until the store has had the time to apply a grant or a revoke.
import { setTimeout as sleep } from "node:timers/promises";
import type { RunContext } from "../../../run/context";
import type { ProbeResult } from "./s3-probe";

/** How long a vendor's store may keep accepting a revoked key. */
export const revokeSeconds = 90;

/** @param deadline In milliseconds since the epoch. */
export async function repeatProbe(
  probe: () => Promise<ProbeResult>,
  isPending: (result: ProbeResult) => boolean,
  deadline: number,
): Promise<ProbeResult> {
  let result = await probe();
  for (let delay = 100; isPending(result); delay = Math.min(delay * 2, 2000)) {
    const remaining = deadline - Date.now();
    if (!(remaining > 0)) break;
    await sleep(Math.min(delay, remaining));
    const next = await probe();
    // If a later probe only fails to reach the store, keep the earlier result, which is the store's last real response.
    if (next.outcome !== "unreachable" && next.outcome !== "inconclusive") result = next;
  }
  return result;
}

/** True if a revoked key still lists its bucket, or opens its database, after the given time. No other response proves that it works. */
export async function keepsWorking(
  ctx: RunContext,
  access: string,
  probe: () => Promise<ProbeResult>,
  seconds: number,
): Promise<boolean> {
  let isAnnounced = false;
  const isAccepted = ({ outcome }: ProbeResult) => {
    if (outcome === "accepted" && !isAnnounced)
      ctx.log.progress(`access ${access}: waiting up to ${seconds} s for the store to reject the old key`);
    isAnnounced = true;
    return outcome === "accepted";
  };
  return isAccepted(await repeatProbe(probe, isAccepted, Date.now() + seconds * 1000));
}
