// A fake clock for the waits for Pods, in the simulated engine.
import { mock } from "node:test";
import type * as podList from "../../../provider/keys/pod-list";
import { built } from "../sequences/memory/built";

/**
 * Runs an update in which time passes only while a provider pauses between two polls. Keep the total below 15 minutes,
 * because a store rejects a request from a clock that is further off.
 *
 * @param onPoll Acts as the cluster during each pause. It receives the seconds since the start of the update.
 * @returns The update's result, and the seconds that it took.
 */
export async function withFakePolls<Result>(
  secondsPerPoll: number,
  onPoll: (seconds: number) => unknown,
  update: () => Promise<Result>,
): Promise<[Result, number]> {
  let seconds = 0;
  mock.timers.enable({ apis: ["Date"], now: Date.now() });
  const pause = mock.method(built("provider/keys/pod-list") as typeof podList, "pauseUntilPoll", async () => {
    mock.timers.tick(secondsPerPoll * 1000);
    seconds += secondsPerPoll;
    await onPoll(seconds);
  });
  try {
    return [await update(), seconds];
  } finally {
    pause.mock.restore();
    mock.timers.reset();
  }
}
