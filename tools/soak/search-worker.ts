// A process of the part "search". The fakes replace the clock and the environment, so a process runs one sequence at a time.
import { simulatedExecutor } from "../../test/support/sequences/executors/simulated";
import type { Finding } from "../../test/support/sequences/findings";
import { generateLongSequence, generateShortSequence } from "../../test/support/sequences/generate";
import { SequenceHarness } from "../../test/support/sequences/harness";
import type { Sequence } from "../../test/support/sequences/sequence";
import { shrink, worstFinding } from "../../test/support/sequences/shrink";

export interface SearchJob {
  readonly length: "short" | "long";
  readonly seed: number;
}

export interface SearchResult {
  readonly commands: number;
  /** The classes and titles of all findings. */
  readonly findings: readonly Pick<Finding, "class" | "title">[];
  /** Shrunk, if it has a finding that this process has not seen often. */
  readonly sequence: Sequence;
  readonly failure: Finding | undefined;
  /** Its wrong messages. */
  readonly notes: readonly Finding[];
}

/** Shrinking takes a hundred times as long as a sequence, and further examples of a finding add little. */
const shrinksPerTitle = 3;

async function serve(): Promise<void> {
  const harness = new SequenceHarness("memory");
  const executor = await simulatedExecutor({ sharesDrivers: false });
  const seen: string[] = [];

  async function search({ length, seed }: SearchJob): Promise<SearchResult> {
    const generate = length === "short" ? generateShortSequence : generateLongSequence;
    const outcome = await harness.run(generate(seed), executor);
    const worst = worstFinding(outcome);
    if (worst !== undefined) seen.push(worst.title);
    const { sequence, failure, notes } =
      worst !== undefined && seen.filter((title) => title === worst.title).length <= shrinksPerTitle
        ? await shrink(outcome, worst, (steps, options) => harness.run(steps, executor, options))
        : outcome;
    const findings = [outcome.failure ?? [], outcome.notes].flat();
    return {
      commands: outcome.runs.length,
      findings: findings.map((finding) => ({ class: finding.class, title: finding.title })),
      sequence,
      failure,
      notes: notes.filter((note) => note.class === "wording"),
    };
  }

  process.on("message", (job: SearchJob) => void search(job).then((result) => process.send?.(result)));
  process.on("disconnect", () => {
    void Promise.all([executor.stop(), harness.stop()]).finally(() => process.exit());
  });
  process.send?.("ready");
}

void serve();
