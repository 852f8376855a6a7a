import { readFile, writeFile } from "node:fs/promises";
import { availableParallelism } from "node:os";
import { join, relative } from "node:path";
import { parseArgs } from "node:util";

import { testFiles, tierOf, type Tier } from "../../test/tiers";
import { providedToolsVariable } from "../toolchain/inside-tests";
import { importGraph, type ImportGraph } from "./import-graph";
import { runMocha } from "./mocha-run";
import { NOTHING_RAN, sumOf, type Outcome } from "./outcome";
import { buildTools, downloadTools } from "./provide-tools";
import {
  optionalTools,
  storesOfTests,
  storesVariable,
  toolsOfTests,
  type Requirement,
} from "./required-tools";
import { batchesOf, parseDurations, parseShard, shardOf, type Batch } from "./schedule";
import { runCheck, staticChecks, type Check } from "./static-checks";
import { subjectOf } from "./subject";

/** What a test command runs. */
export interface Plan {
  readonly checks: readonly Check[];
  /** In the order in which they start. */
  readonly batches: readonly Batch[];
  /** Prints the plan instead of running it. */
  readonly listOnly: boolean;
  /** Prints every test. */
  readonly verbose: boolean;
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
  const outcome = await collect([command]);
  console.log(lastLinesOf(outcome));
  return outcome.failed === 0 ? 0 : 1;
}

/** Lines per failure in the summary. The whole failure was printed when it happened. */
const LINES_OF_FAILURE = 5;

/** What failed, and the counts. */
export function lastLinesOf({ passed, failed, failures, leaks = [] }: Outcome): string {
  const lines = failures.map((failure) => `✗ ${failure.split("\n", LINES_OF_FAILURE).join("\n  ")}\n`);
  return [
    ...leaks.map((leak) => `Warning: ${leak.replaceAll("\n", "\n  ")}`),
    ...(lines.length > 0 ? ["", "What failed:", ""] : []),
    ...lines,
    `${passed} passed, ${failed} failed`,
  ].join("\n");
}

/**
 * Runs a tier, or a shard of it.
 *
 * @param args - `--shard I/N`, `--list` and `--verbose`. Or test files and mocha options, which run without the static
 * checks and print every test.
 */
export async function runTier(root: string, tier: Tier, args: readonly string[]): Promise<Outcome> {
  const named = args.filter((arg) => arg !== "--verbose");
  if (named.length > 0 && !named.some((arg) => /^--(shard|list)(=|$)/.test(arg)))
    return runNamed(root, named);
  const { values } = parseArgs({
    args: [...args],
    options: {
      shard: { type: "string", default: "1/1" },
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
  return runPlan(root, { checks, batches, listOnly: values.list, verbose: values.verbose, tier });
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
  { checks, batches, listOnly, verbose, tier }: Plan,
): Promise<Outcome> {
  if (listOnly) {
    for (const { title } of checks) console.log(title);
    for (const { files, seconds } of batches)
      console.log([`${subjectOf(files)}, about ${Math.round(seconds)} s`, ...files].join("\n  "));
    return NOTHING_RAN;
  }
  const { missing, variables } = await downloadForTests(
    tier === undefined ? batches.flatMap(({ files }) => files.map(tierOf)) : [tier],
  );
  const times = join(root, ".setup", "test-times.tsv");
  await writeFile(times, "");
  let finished = 0;
  const progress = () => `${++finished}/${batches.length}`;
  const steps = batches.map(({ files, isUnit }, index) => {
    const log = join(root, ".setup", `mocha-${index + 1}.log`);
    const title = subjectOf(files);
    return { isUnit, run: () => runMocha(root, { title, files, variables, times, log, verbose, progress }) };
  });
  return runSteps(
    {
      checks: checks.map((check) => () => runCheck(root, check)),
      unit: steps.flatMap(({ isUnit, run }) => (isUnit ? [run] : [])),
      others: steps.flatMap(({ isUnit, run }) => (isUnit ? [] : [run])),
    },
    missing.length === 0 ? undefined : () => buildTools(missing),
  );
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

/**
 * Installs the prebuilt tools of the tiers.
 *
 * @returns the tools that remain to be built, and the variables that restrict the tests to the tiers' tools and stores.
 */
async function downloadForTests(
  needed: readonly Tier[],
): Promise<{ missing: Requirement[]; variables: Record<string, string> }> {
  const names = [...new Set(needed.flatMap((tier) => toolsOfTests(tier, process.env)))];
  const stores = storesOfTests(needed.includes("test:full") ? "test:full" : "test:integration", process.env);
  return {
    missing: await downloadTools(names, process.env["CI"] === "true" ? [] : optionalTools),
    variables: { [providedToolsVariable]: names.join(","), [storesVariable]: stores.join(",") },
  };
}

async function runNamed(root: string, files: readonly string[]): Promise<Outcome> {
  const needed = files
    .filter((file) => file.includes("integration"))
    .map((file) => tierOf(relative(root, file)));
  const { missing, variables } = await downloadForTests(needed);
  await buildTools(missing);
  return runMocha(root, { title: "tests (mocha)", files, variables });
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
