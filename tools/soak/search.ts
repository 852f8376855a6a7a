import { SequenceHarness, type Outcome } from "../../test/support/sequences/harness";
import { cliExecutor } from "../../test/support/sequences/executors/cli";
import { simulatedExecutor } from "../../test/support/sequences/executors/simulated";
import { generateShortSequence } from "../../test/support/sequences/generate";
import { failureText, shrink } from "../../test/support/sequences/shrink";
import { fixedTestText } from "./fixed-test";
import type { SoakOptions } from "./options";
import type { SoakReport } from "./report";

/** One in this many sequences that pass is replayed. */
const sampleInterval = 200;
/** A systematic bug fails every sequence, so stop early. */
const enoughFailures = 20;

/**
 * Runs short sequences with the simulated engine on fake stores. Then replays every failure, at its shortest, and a
 * sample of the others on real stores. Each sequence has its own seed, counted up from the given one.
 */
export async function soakSearch({ seed, searches, engine, log }: SoakOptions): Promise<SoakReport> {
  const [fakes, real] = [new SequenceHarness("memory"), new SequenceHarness()];
  const [inMemory, simulated] = [
    await simulatedExecutor({ sharesDrivers: false }),
    await simulatedExecutor(),
  ];
  const failed = new Map<number, Outcome>();
  const sample = new Map<number, Outcome>();
  const failures: string[] = [];
  let [tried, commands] = [0, 0];
  try {
    for (; tried < searches && failed.size < enoughFailures; tried += 1) {
      const outcome = await fakes.run(generateShortSequence(seed + tried), inMemory);
      commands += outcome.runs.length;
      if (outcome.failure !== undefined) {
        log(`seed ${seed + tried}: FAILED: ${outcome.failure.invariant}`);
        failed.set(seed + tried, await shrink(outcome, (steps) => fakes.run(steps, inMemory)));
      } else if (tried % sampleInterval === 0) sample.set(seed + tried, outcome);
    }
    for (const [each, found] of [...failed, ...sample]) {
      const replay = await real.run(found.sequence, engine === "cli" ? cliExecutor : simulated);
      const ending = replay.failure ? `FAILED: ${replay.failure.invariant}` : "ok";
      log(`seed ${each} on real stores: ${ending}`);
      const test = fixedTestText(found.sequence, found.failure ? "searchSequences" : "fixedSequences");
      if (replay.failure !== undefined)
        failures.push(`seed ${each}:\n${failureText(replay, engine)}\n\n${test}`);
      else if (found.failure !== undefined)
        failures.push(`seed ${each}, only on fake stores:\n${failureText(found, "memory")}\n\n${test}`);
    }
  } finally {
    await Promise.all([inMemory.stop(), simulated.stop()]);
    await Promise.all([fakes.stop(), real.stop()]);
  }
  const replays = `${failed.size + sample.size} replayed on real stores with the ${engine} engine`;
  return { title: `short sequences on fake stores (${commands} commands; ${replays})`, tried, failures };
}
