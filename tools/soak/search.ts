import { fork, type ChildProcess } from "node:child_process";
import * as path from "node:path";
import { cliExecutor } from "../../test/support/sequences/executors/cli";
import { simulatedExecutor } from "../../test/support/sequences/executors/simulated";
import { SequenceHarness } from "../../test/support/sequences/harness";
import { failureText, optionsFor, worstFinding } from "../../test/support/sequences/shrink";
import { classCounts } from "./classes";
import { fixedTestText } from "./fixed-test";
import type { SoakOptions } from "./options";
import type { SoakReport } from "./report";
import type { SearchJob, SearchResult } from "./search-worker";

/** One in this many sequences that pass is replayed. */
const sampleInterval = 200;
/** A systematic bug fails every sequence, so stop early. */
const enoughFailures = 40;

/**
 * Runs short and long sequences with the simulated engine on fake stores. Then replays every failure, at its shortest,
 * and a sample of the others on real stores. Each sequence has its own seed, counted up from the given one.
 */
export async function* soakSearch(options: SoakOptions): AsyncIterable<SoakReport> {
  for (const [length, count] of [
    ["short", options.searches],
    ["long", options.longSearches],
  ] as const) {
    if (count > 0) yield await report(length, await search(length, count, options), options);
  }
}

/** @returns The results by seed. They do not depend on the number of processes. */
async function search(
  length: SearchJob["length"],
  count: number,
  { seed: firstSeed, jobs, log }: SoakOptions,
): Promise<Map<number, SearchResult>> {
  const results = new Map<number, SearchResult>();
  let [started, failed] = [0, 0];
  const work = async (): Promise<void> => {
    const worker = fork(path.join(__dirname, "search-worker.ts"), {
      // A larger young generation halves the time of garbage collection.
      execArgv: [...process.execArgv, "--max-semi-space-size=64", "--no-warnings"],
    });
    try {
      await replyOf(worker, "its start");
      while (started < count && failed < enoughFailures) {
        const seed = firstSeed + started++;
        worker.send({ length, seed } satisfies SearchJob);
        const result = (await replyOf(worker, `${length} seed ${seed}`)) as SearchResult;
        results.set(seed, result);
        const finding = worstFinding(result);
        if (finding !== undefined) log(`${length} seed ${seed}: ${finding.class}: ${finding.title}`);
        if (result.failure !== undefined) failed += 1;
        if (results.size % sampleInterval === 0) log(`${results.size} of ${count} ${length} sequences`);
      }
    } finally {
      if (worker.connected) worker.disconnect();
    }
  };
  await Promise.all(Array.from({ length: Math.min(jobs, count) }, work));
  return new Map([...results].sort(([one], [other]) => one - other));
}

function replyOf(worker: ChildProcess, task: string): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const fail = () => {
      reject(new Error(`A process of the search has exited during ${task}.`));
    };
    worker.once("exit", fail).once("message", (message) => {
      worker.off("exit", fail);
      resolve(message);
    });
  });
}

async function report(
  length: SearchJob["length"],
  results: ReadonlyMap<number, SearchResult>,
  { seed: firstSeed, engine, inMemory, log }: SoakOptions,
): Promise<SoakReport> {
  const [real, simulated] = [new SequenceHarness(), await simulatedExecutor()];
  const all = [...results.values()];
  const findings = all.flatMap((result) => result.findings);
  const [failures, wrongMessages]: [string[], string[]] = [[], []];
  let replays = 0;
  try {
    for (const [seed, found] of results) {
      const { sequence, failure } = found;
      if (failure === undefined && found.notes.length > 0)
        wrongMessages.push(`seed ${seed}:\n${failureText(found, "memory")}`);
      const isReplayed = !inMemory && (failure !== undefined || (seed - firstSeed) % sampleInterval === 0);
      const replay = isReplayed
        ? await real.run(sequence, engine === "cli" ? cliExecutor : simulated, failure && optionsFor(failure))
        : undefined;
      if (replay !== undefined) {
        replays += 1;
        log(
          `${length} seed ${seed} on real stores: ${replay.failure ? `FAILED: ${replay.failure.title}` : "ok"}`,
        );
      }
      const test = fixedTestText(sequence, failure ? "searchSequences" : "fixedSequences");
      if (replay?.failure !== undefined) {
        failures.push(`seed ${seed}:\n${failureText(replay, engine)}\n\n${test}`);
        if (failure === undefined) findings.push(replay.failure);
      } else if (failure !== undefined) {
        const where = isReplayed ? ", only on fake stores" : "";
        failures.push(`seed ${seed}${where}:\n${failureText(found, "memory")}\n\n${test}`);
      }
    }
  } finally {
    await simulated.stop();
    await real.stop();
  }
  const commands = all.reduce((sum, result) => sum + result.commands, 0);
  const replayed = inMemory ? "" : `; ${replays} replayed on real stores with the ${engine} engine`;
  return {
    title: `${length} sequences on fake stores (${commands} commands${replayed})`,
    tried: results.size,
    notes: [classCounts(findings), ...wrongMessages],
    failures,
  };
}
