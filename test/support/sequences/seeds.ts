import assert from "node:assert/strict";
import { seedsPerVariant } from "./generate";
import type { Outcome } from "./harness";
import { failureText } from "./shrink";

const range = (length: number, first = 0) => Array.from({ length }, (_, index) => first + index);

/** One seed for each theme, and one for their mixture. Seed 12 deletes buckets on Garage. */
const oneOfEachTheme = [2, 3, 4, 5, 12, 13];

/** The seeds of `generateSequence`, by the tier that runs them. */
export const longSeeds = {
  integration: oneOfEachTheme,
  full: range(18).filter((seed) => !oneOfEachTheme.includes(seed)),
};

/** Keys, roles, claims, Pods, adopted Secrets, moves, adopted Secrets with Pods, and accounts that differ from the state. */
const byVariant = [seedsPerVariant, 12, 12, 24, 10, 12, 10, 12].map((length, variant) =>
  range(length, variant * seedsPerVariant),
);
const sampleSize = 6;

/** The seeds of `generateShortSequence`, by the tier that runs them. */
export const shortSeeds = {
  smoke: byVariant.flatMap((seeds) => seeds.slice(0, sampleSize)),
  integration: byVariant.flatMap((seeds) => seeds.slice(sampleSize)),
};

/** Fails with the commands that repeat and shrink the sequence of a seed. */
export function assertSafe(outcome: Outcome, seed: number, kind: "long" | "short"): void {
  if (outcome.failure === undefined) return;
  const [engine, part, limit] =
    kind === "long"
      ? (["simulated", "sequences", "--minutes 0"] as const)
      : (["memory", "search", "--searches 1"] as const);
  const shrink = `npm run soak -- --part ${part} --engine simulated --seed ${seed} ${limit}`;
  assert.fail(`${failureText(outcome, engine)}\nshrink: ${shrink}`);
}
