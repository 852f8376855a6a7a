import { SequenceHarness, type Outcome } from "../../test/support/sequences/harness";
import { cliExecutor } from "../../test/support/sequences/executors/cli";
import type { Executor } from "../../test/support/sequences/executors/executor";
import { simulatedExecutor } from "../../test/support/sequences/executors/simulated";
import type { Finding } from "../../test/support/sequences/findings";
import { generateSequence } from "../../test/support/sequences/generate";
import { parseSequence } from "../../test/support/sequences/sequence";
import {
  failureText,
  optionsFor,
  sameFinding,
  shrink,
  worstFinding,
} from "../../test/support/sequences/shrink";
import { classCounts } from "./classes";
import type { SoakOptions } from "./options";
import type { SoakReport } from "./report";

/** The time for shrinking one failure. */
const shrinkMilliseconds = 5 * 60_000;
/** A systematic bug fails every sequence, so stop early. */
const enoughFailures = 3;

/**
 * Runs generated sequences of edits and commands on real stores until the time is up, and checks the stores after every
 * command. Each sequence has its own seed, counted up from the given one.
 */
export async function soakSequences({
  seed,
  minutes,
  engine,
  sequence,
  inMemory,
  log,
}: SoakOptions): Promise<SoakReport> {
  const given = sequence === undefined ? undefined : parseSequence(sequence);
  const bench = new SequenceHarness(inMemory ? "memory" : "real");
  const simulated = await simulatedExecutor({ sharesDrivers: !inMemory });
  const executor = engine === "cli" && !inMemory ? cliExecutor : simulated;

  const shrinkWith = (each: Executor, failed: Outcome, finding: Finding): Promise<Outcome> => {
    const deadline = Date.now() + shrinkMilliseconds;
    return shrink(failed, finding, async (steps, options) =>
      Date.now() < deadline ? bench.run(steps, each, options) : undefined,
    );
  };
  /** The simulated engine shrinks much faster. Its result counts if the CLI fails in the same way. */
  const shortest = async (failed: Outcome, finding: Finding): Promise<Outcome> => {
    const options = optionsFor(finding);
    const quick = executor === simulated ? undefined : await bench.run(failed.sequence, simulated, options);
    if (quick !== undefined && sameFinding(quick, finding)) {
      const confirmed = await bench.run(
        (await shrinkWith(simulated, quick, finding)).sequence,
        executor,
        options,
      );
      if (sameFinding(confirmed, finding)) return confirmed;
    }
    return shrinkWith(executor, failed, finding);
  };

  const deadline = Date.now() + minutes * 60_000;
  const [failures, wrongMessages]: [string[], string[]] = [[], []];
  const findings: Finding[] = [];
  const runs = { succeeded: 0, failed: 0, killed: 0 };
  let tried = 0;
  try {
    do {
      const name = given === undefined ? `seed ${seed + tried}` : "the given sequence";
      // The first sequence always runs to its end, so that `--minutes 0` repeats one seed.
      const outcome = await bench.run(
        given ?? generateSequence(seed + tried),
        executor,
        tried === 0 ? {} : { deadline },
      );
      tried += 1;
      for (const { result } of outcome.runs) runs[result.status] += 1;
      findings.push(...[outcome.failure ?? [], outcome.notes].flat());
      const finding = worstFinding(outcome);
      log(
        `${name}: ${outcome.runs.length} commands, ${finding ? `${finding.class}: ${finding.title}` : "ok"}`,
      );
      if (finding === undefined) continue;
      const shown = given ? outcome : await shortest(outcome, finding);
      const text = `${name}:\n${failureText(shown, inMemory ? "memory" : engine)}`;
      (outcome.failure ? failures : wrongMessages).push(text);
      log(text);
    } while (given === undefined && Date.now() < deadline && failures.length < enoughFailures);
  } finally {
    await simulated.stop();
    await bench.stop();
  }
  const counts = `${runs.succeeded} commands succeeded, ${runs.failed} were rejected, ${runs.killed} were killed`;
  return {
    title: `sequences with the ${inMemory ? "simulated" : engine} engine (${counts})`,
    tried,
    notes: [classCounts(findings), ...wrongMessages],
    failures,
  };
}
