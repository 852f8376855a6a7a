import assert from "node:assert/strict";
import { recoverySequences } from "./fixed-sequences";
import { seedsPerVariant } from "./generate";
import type { Outcome, RunOptions } from "./harness";
import { parseSequence } from "./sequence";
import { failureText, worstFinding } from "./shrink";

const range = (length: number, first = 0) => Array.from({ length }, (_, index) => first + index);

/** The seeds of `generateSequence`: one for each theme, and one for their mixture. Seed 12 deletes buckets on Garage. */
export const longSeeds = [2, 3, 4, 5, 12, 13];

/** The seeds of `generateLongSequence`: three with moves between the stores, and three without. */
export const longSeedsInMemory = range(6, 3);

/** Keys, roles, claims, Pods, adopted Secrets, moves, adopted Secrets with Pods, accounts that differ from the state, buckets without a record, and Secrets with old keys, copies and a database. */
const byVariant = [seedsPerVariant, 12, 12, 24, 10, 12, 10, 12, 14, 10].map((length, variant) =>
  range(length, variant * seedsPerVariant),
);
const sampleSize = 6;

/** The seeds of `generateShortSequence`, by the tier that runs them. */
export const shortSeeds = {
  smoke: byVariant.flatMap((seeds) => seeds.slice(0, sampleSize)),
  integration: byVariant.flatMap((seeds) => seeds.slice(sampleSize)),
};

const recovery = Object.entries(recoverySequences);
const operationsOf = ([, text]: (typeof recovery)[number]) =>
  parseSequence(text).steps.map(({ operation }) => operation);
const firstWithAnOperation = recovery.filter((entry, index) => {
  const earlier = recovery.slice(0, index).flatMap(operationsOf);
  return operationsOf(entry).some((operation) => !earlier.includes(operation));
});

/** The recovery sequences, by the tier that repeats them on real stores. `test:integration` runs all of them in memory. */
export const recoveryOnRealStores = {
  integration: Object.fromEntries(firstWithAnOperation),
  full: Object.fromEntries(recovery.filter((entry) => !firstWithAnOperation.includes(entry))),
};

/**
 * Follows only the advice of stops that the model does not foresee. The tests on real stores use it, because a replay
 * takes seconds there, and the same advice is followed in memory.
 */
export const unforeseenStops: RunOptions = { follows: ({ isForeseen }) => !isForeseen };

const shrinkOptions = {
  short: "--part search --in-memory --searches 1",
  "long, in memory": "--part search --in-memory --long-searches 1",
  long: "--part sequences --engine simulated --minutes 0",
};

/** Fails for any finding but a safe stop, with the commands that repeat and shrink the sequence of a seed. */
export function assertSafe(outcome: Outcome, seed: number, kind: keyof typeof shrinkOptions): void {
  if (worstFinding(outcome) === undefined) return;
  const text = failureText(outcome, kind === "long" ? "simulated" : "memory");
  assert.fail(`${text}\nshrink: npm run soak -- ${shrinkOptions[kind]} --seed ${seed}`);
}
