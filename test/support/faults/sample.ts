import { createHash } from "node:crypto";

/** With the value `all`, which `npm run soak` sets, every matrix runs all its points. */
export const pointsVariable = "PULUMI_COSI_TEST_POINTS";

/**
 * A few points of a kill or fault matrix that together have every kind, in their given order.
 *
 * @param seed - Chooses among equally useful points. A matrix passes its name, so that similar ones choose differently.
 * @param kindsOf - The kinds of a point, such as its command, its step and its fault.
 */
export function sampleOf<Point>(
  seed: string,
  points: readonly Point[],
  kindsOf: (point: Point) => readonly string[],
  environment: Readonly<NodeJS.ProcessEnv> = process.env,
): readonly Point[] {
  if (environment[pointsVariable] === "all") return points;
  const candidates = points.map((point, index) => ({
    index,
    kinds: kindsOf(point),
    lot: createHash("sha256").update(`${seed} ${index}`).digest().readUInt32BE(),
  }));
  const missing = new Set(candidates.flatMap(({ kinds }) => kinds));
  const gain = (kinds: readonly string[]) => kinds.filter((kind) => missing.has(kind)).length;
  const chosen = new Set<number>();
  while (missing.size > 0) {
    const best = candidates.reduce((a, b) => ((gain(b.kinds) - gain(a.kinds) || b.lot - a.lot) > 0 ? b : a));
    chosen.add(best.index);
    for (const kind of best.kinds) missing.delete(kind);
  }
  return points.filter((_, index) => chosen.has(index));
}

/** Whether a test that runs for each API model includes the frozen ones. Only the soak run does. */
export const includesFrozenModels = process.env[pointsVariable] === "all";
