import { readFile, writeFile } from "node:fs/promises";
import { availableParallelism } from "node:os";
import { dirname, join, relative } from "node:path";
import { parseArgs } from "node:util";

import { testFiles, tierOf, type Tier } from "../../test/tiers";
import { CpuMeter } from "./cpu-meter";
import { importGraph, type ImportGraph } from "./import-graph";
import { runMocha } from "./mocha-run";
import { lastLinesOf, NOTHING_RAN, sumOf, type Outcome } from "./outcome";
import { PassedFiles } from "./passed-files";
import { batchesOf, parseDurations, parseShard, shardOf, type Batch } from "./schedule";
import { runCheck, staticChecks, type Check } from "./static-checks";
import { subjectOf } from "./subject";
import { prepareTools } from "./test-tools";

/** What a test command runs. */
export interface Plan {
  readonly checks: readonly Check[];
  /** In the order in which they start. */
  readonly batches: readonly Batch[];
  /** Prints the plan instead of running it. */
  readonly listOnly: boolean;
  /** Prints every test. */
  readonly verbose: boolean;
  /** Leaves out the files that have passed on the same sources. */
  readonly resume?: boolean;
  /** The tier whose tools and stores are used. @default those of the files */
  readonly tier?: Tier;
}

/**
 * Runs a test command, then prints the failures and the line `N passed, N failed`. Each static check counts as one test.
 *
 * @returns the exit code.
 */
export async function runTests(root: string, command: () => Promise<Outcome>): Promise<number> {
  // Tests start thousands of Node processes that load the same modules.
  process.env["NODE_COMPILE_CACHE"] ??= join(root, ".setup", "compile-cache");
  // Pulumi and the servers are short-lived Go programs, which then spend less time on garbage collection.
  process.env["GOGC"] ??= "300";
  const meter = new CpuMeter();
  const outcome = await collect([command]);
  // .ci/run adds up these lines.
  if (outcome.passed + outcome.failed > 0) console.log(`CPU time: ${Math.round(meter.seconds())} s`);
  console.log(lastLinesOf(outcome));
  return outcome.failed === 0 ? 0 : 1;
}

/** The line before the total of `npm test`. */
const COVERAGE =
  "npm test covers the static checks, the unit tests, one lifecycle of each API model and one Pulumi program. " +
  "npm run test:integration covers the stores, upgrades and recovery.";

/**
 * Runs a tier, or a shard of it.
 *
 * @param args - `--shard I/N`, `--resume`, `--list` and `--verbose`. Or test files, folders and mocha options, which
 * run without the static checks and print every test.
 */
export async function runTier(root: string, tier: Tier, args: readonly string[]): Promise<Outcome> {
  const named = args.filter((arg) => arg !== "--verbose");
  if (named.length > 0 && !named.some((arg) => /^--(shard|resume|list)(=|$)/.test(arg)))
    return runNamed(root, named);
  const { values } = parseArgs({
    args: [...args],
    options: {
      shard: { type: "string", default: "1/1" },
      resume: { type: "boolean", default: false },
      list: { type: "boolean", default: false },
      verbose: { type: "boolean", default: false },
    },
  });
  const shard = parseShard(values.shard);
  const files = testFiles(tier);
  const batches = shardOf(await scheduled(root, files, await importGraph(root, files)), shard);
  // The last shard gets the shortest of the first batches.
  const hasChecks = tier === "test" || tier === "test:full";
  const checks = hasChecks && shard.index === shard.count ? await staticChecks(root) : [];
  const { list: listOnly, verbose, resume } = values;
  return runPlan(root, { checks, batches, listOnly, verbose, resume, tier });
}

/** The batches of some files, ordered by the committed durations, which all shards of a run agree on. */
export async function scheduled(
  root: string,
  files: readonly string[],
  graph: ImportGraph,
): Promise<Batch[]> {
  return batchesOf(files, graph, parseDurations(await readFile(join(root, "test", "durations.tsv"), "utf8")));
}

export async function runPlan(
  root: string,
  { checks, batches, listOnly, verbose, resume, tier }: Plan,
): Promise<Outcome> {
  if (listOnly) {
    for (const { title } of checks) console.log(title);
    for (const { files, seconds } of batches)
      console.log([`${subjectOf(files)}, about ${Math.round(seconds)} s`, ...files].join("\n  "));
    return NOTHING_RAN;
  }
  const files = batches.flatMap((batch) => batch.files);
  const { build, variables } = await prepareTools(tier === undefined ? files.map(tierOf) : [tier]);
  const passed = await PassedFiles.open(root, Object.values(variables));
  if (resume !== true) for (const file of files) passed.forget(file);
  const earlier = files.flatMap((file) => passed.testsOf(file) ?? []);
  const remaining = batches
    .map((batch) => ({ ...batch, files: batch.files.filter((file) => passed.testsOf(file) === undefined) }))
    .filter((batch) => batch.files.length > 0);
  const resumed = `Resumed: ${earlier.length} of ${files.length} files have passed on these sources, and count in the total.`;
  if (resume === true) console.log(resumed);

  // Each command has its own files, so that the second command of .ci/run keeps the logs of the first.
  const prefix = (tier ?? "test:changed").replace(":", "-");
  const times = join(root, ".setup", `${prefix}-times.tsv`);
  await writeFile(times, "", { flag: resume === true ? "a" : "w" });
  let finished = 0;
  const shared = {
    variables,
    times,
    verbose,
    progress: () => `${++finished}/${remaining.length}`,
    forbidsSkips: tier === "test",
    onPassed: (file: string, tests: number) => {
      passed.record(file, tests);
    },
  };
  const steps = remaining.map((batch, index) => {
    const log = join(root, ".setup", `${prefix}-${index + 1}.log`);
    const title = subjectOf(batch.files);
    return { isUnit: batch.isUnit, run: () => runMocha(root, { ...shared, title, files: batch.files, log }) };
  });
  const outcome = await runSteps(
    {
      checks: checks.map((check) => () => runCheck(root, check)),
      unit: steps.flatMap(({ isUnit, run }) => (isUnit ? [run] : [])),
      others: steps.flatMap(({ isUnit, run }) => (isUnit ? [] : [run])),
    },
    build,
  );
  const notes = [...(resume === true ? [resumed] : []), ...(tier === "test" ? [COVERAGE] : [])];
  return sumOf([outcome, { ...NOTHING_RAN, passed: earlier.reduce((sum, tests) => sum + tests, 0), notes }]);
}

/** The steps of a run. Only `others` use tools. */
type Steps = Readonly<Record<"checks" | "unit" | "others", readonly (() => Promise<Outcome>)[]>>;

/** Runs all steps together. If tools must be built, the steps that need none run before the build. */
export async function runSteps(
  steps: Steps,
  build: (() => Promise<void>) | undefined,
  report: (message: string) => void = console.log,
): Promise<Outcome> {
  if (build === undefined) return runInParallel(steps);
  const early = await runInParallel({ ...steps, others: [] });
  if (early.passed + early.failed > 0)
    report(
      `\nWithout tools: ${early.passed} passed, ${early.failed} failed. The other tests need a build first.`,
    );
  const remaining = async () => {
    await build();
    return runInParallel({ ...steps, checks: [], unit: [] });
  };
  return sumOf([early, await collect([remaining], report)]);
}

async function runInParallel(steps: Steps): Promise<Outcome> {
  // The workers share these iterators, so each step runs once.
  const unit = steps.unit.values();
  const others = steps.others.values();
  const worker = async () => sumOf([await collect(others), await collect(unit)]);
  // One more worker gives the quick results first, without delaying the longest batches.
  const quickWorker = async () => sumOf([await collect(steps.checks), await collect(unit)]);
  // Tests wait much of the time, unit tests most of all, so more processes than cores keep the cores busy.
  const workers = Math.min(availableParallelism() + (steps.others.length === 0 ? 5 : 2), 7);
  return sumOf(await Promise.all([quickWorker(), ...Array.from({ length: workers }, worker)]));
}

async function runNamed(root: string, files: readonly string[]): Promise<Outcome> {
  const paths = files.map((file) => relative(root, file));
  const inFolders = testFiles("test:full").filter((file) => paths.includes(dirname(file)));
  const { build, variables } = await prepareTools([...paths, ...inFolders].map(tierOf));
  await build?.();
  const outcome = await runMocha(root, { title: "tests (mocha)", files, variables });
  const { passed, failed, missing = [] } = outcome;
  if (passed + failed + missing.length === 0) throw new Error("mocha found no test to run.");
  return outcome;
}

/** Runs steps in order and adds up their outcomes. A step that throws is reported and counts as one failure. */
export async function collect(
  steps: Iterable<() => Promise<Outcome>>,
  report: (message: string) => void = console.error,
): Promise<Outcome> {
  const outcomes: Outcome[] = [];
  for (const run of steps) {
    try {
      outcomes.push(await run());
    } catch (error) {
      const message = error instanceof Error ? error.message : String(error);
      report(`\n${message}\n`);
      outcomes.push({ passed: 0, failed: 1, failures: [message] });
    }
  }
  return sumOf(outcomes);
}
