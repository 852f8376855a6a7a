import type { Finding } from "./findings";
import type { Outcome, RunOptions } from "./harness";
import { operations } from "./operations";
import { sequenceText, type Sequence, type Step } from "./sequence";

/**
 * Removes steps and optional arguments for as long as the sequence has the same finding. fast-check's own shrinking takes
 * thousands of runs, most of them on steps that were skipped; a run here takes seconds.
 *
 * @param run Returns `undefined` once the time is up.
 */
export async function shrink(
  failed: Outcome,
  finding: Finding,
  run: (sequence: Sequence, options: RunOptions) => Promise<Outcome | undefined>,
): Promise<Outcome> {
  let best = failed;
  const tried = new Set<string>();
  const attempt = async (steps: readonly Step[]): Promise<boolean> => {
    const sequence = { ...best.sequence, steps };
    if (tried.has(sequenceText(sequence))) return false;
    tried.add(sequenceText(sequence));
    const outcome = await run(sequence, optionsFor(finding));
    if (outcome === undefined || sameFinding(outcome, finding) === undefined) return false;
    // The closing destroys can make up for the removed steps.
    if (sequenceText(outcome.sequence).length >= sequenceText(best.sequence).length) return false;
    best = outcome;
    return true;
  };
  await attempt(best.sequence.steps.filter(({ stack }) => stack === best.sequence.steps.at(-1)?.stack));
  for (const size of [8, 4, 2, 1, 1]) {
    for (let index = best.sequence.steps.length - 1 - size; index >= 0; index -= size) {
      if (index < best.sequence.steps.length - size)
        await attempt(best.sequence.steps.toSpliced(index, size));
    }
  }
  for (let index = 0; index < best.sequence.steps.length; index += 1) {
    for (const name of Object.keys(best.sequence.steps[index]?.args ?? {})) {
      const step = best.sequence.steps[index];
      if (step?.args[name] === undefined || !operations[step.operation].choices[name]?.includes(undefined))
        continue;
      await attempt(best.sequence.steps.with(index, { ...step, args: { ...step.args, [name]: undefined } }));
    }
  }
  return best;
}

/** Follows only the stops that can lead to the finding. */
export function optionsFor({ stop }: Finding): RunOptions {
  return { follows: ({ code }) => code === stop };
}

export function sameFinding({ failure, notes }: Outcome, { title }: Finding): Finding | undefined {
  return [failure, ...notes].find((each) => each?.title === title);
}

/** The failure of a sequence, or else its first wrong message. */
export function worstFinding({ failure, notes }: Pick<Outcome, "failure" | "notes">): Finding | undefined {
  return failure ?? notes.find((note) => note.class === "wording");
}

/** The steps of a sequence, its finding, and the command that repeats it. */
export function failureText(
  outcome: Pick<Outcome, "sequence" | "failure" | "notes">,
  engine: "cli" | "simulated" | "memory",
): string {
  const { sequence } = outcome;
  const finding = worstFinding(outcome);
  const option = engine === "memory" ? "--in-memory" : `--engine ${engine}`;
  return [
    sequenceText(sequence, "\n"),
    finding && `${finding.class}: ${finding.title}\n${finding.message}`,
    `again: npm run soak -- ${option} --sequence "${sequenceText(sequence)}"`,
  ].join("\n\n");
}
