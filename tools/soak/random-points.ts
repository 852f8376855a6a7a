import fc from "fast-check";
import type { Reference } from "../../test/support/recovery/kills/harness";
import { pointText, killTargets } from "../../test/support/recovery/kills/point";
import { samples } from "../../test/support/samples";

/** All kill points of a command: each step of its uninterrupted run, combined with each process to kill. */
export function allPoints(command: string, { events }: Reference): string[] {
  // Killing the driver has no effect on a command that never calls it.
  const calls = events.some(({ what }) => what.startsWith("rpc "));
  const ends = killTargets.filter((victim) => calls || !victim.startsWith("driver"));
  return events.flatMap((_, index) => ends.map((victim) => pointText(command, index, victim)));
}

/** Picks distinct points, deterministically for a seed. */
export function pickPoints(points: readonly string[], seed: number, count: number): string[] {
  const length = Math.min(count, points.length);
  const some = fc.shuffledSubarray([...points], { minLength: length, maxLength: length });
  return samples(some, seed, 1).flat();
}
