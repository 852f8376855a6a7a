import { writeFile } from "node:fs/promises";
import { availableParallelism } from "node:os";
import { join, relative } from "node:path";

import { testFiles, tierOf, tiers, type Tier } from "../../test/tiers";
import { providedToolsVariable } from "../toolchain/inside-tests";
import { contractFolders } from "./build-package";
import { runMocha } from "./mocha-run";
import { sumOf, type Outcome } from "./outcome";
import { step } from "./progress.mjs";
import { provideTools } from "./provide-tools";
import { optionalTools, storesOfTests, storesVariable, toolsOfTests } from "./required-tools";
import { lastLines, runChild } from "./run-child.mjs";

interface Check {
  readonly title: string;
  /** A command of node_modules/.bin. */
  readonly command: readonly [tool: string, ...args: string[]];
}

/** Tests wait much of the time, unit tests most of all, so more processes than cores keep the cores busy. */
function jobsOf(tier: Tier): number {
  return Math.min(availableParallelism() + (tier === "test:unit" ? 5 : 2), 7);
}

/** Files per mocha process. They share its servers; smaller batches spread the slow files more evenly. */
const BATCH_SIZE: Readonly<Record<Tier, number>> = { "test:unit": 30, test: 14, "test:full": 5 };

/**
 * Runs a tier, then prints the failures and the line `N passed, N failed`. Each static check counts as one test.
 *
 * @param args - Test files and mocha options. If given, only these files run, without the static checks.
 * @returns the exit code.
 */
export async function runTests(root: string, tier: Tier, args: readonly string[]): Promise<number> {
  // Tests start thousands of Node processes that load the same modules.
  process.env["NODE_COMPILE_CACHE"] ??= join(root, ".setup", "compile-cache");
  // Pulumi and the servers are short-lived Go programs, which then spend less time on garbage collection.
  process.env["GOGC"] ??= "300";
  const outcome = await collect([() => (args.length > 0 ? runNamed(root, args) : runTier(root, tier))]);
  console.log(lastLinesOf(outcome));
  return outcome.failed === 0 ? 0 : 1;
}

/** What failed, and the counts. */
export function lastLinesOf({ passed, failed, failures }: Outcome): string {
  const lines = failures.map((failure) => `✗ ${failure.replaceAll("\n", "\n  ")}\n`);
  return [
    ...(lines.length > 0 ? ["", "What failed:", ""] : []),
    ...lines,
    `${passed} passed, ${failed} failed`,
  ].join("\n");
}

/** Installs the tools of the tiers, and restricts the tests to them. */
async function provideForTests(needed: readonly Tier[]): Promise<void> {
  const names = [...new Set(needed.flatMap((tier) => toolsOfTests(tier, process.env)))];
  await provideTools(names, process.env["CI"] === "true" ? [] : optionalTools);
  process.env[providedToolsVariable] = names.join(",");
  process.env[storesVariable] = storesOfTests(
    needed.includes("test:full") ? "test:full" : "test",
    process.env,
  ).join(",");
}

async function runNamed(root: string, files: readonly string[]): Promise<Outcome> {
  const needed = files
    .filter((file) => file.includes("integration"))
    .map((file) => tierOf(relative(root, file)));
  await provideForTests(needed);
  return runMocha(root, { title: "tests (mocha)", files });
}

async function runTier(root: string, tier: Tier): Promise<Outcome> {
  await provideForTests([tier]);
  const times = join(root, ".setup", "test-times.tsv");
  await writeFile(times, "");
  const batches = batchesOf(testFiles(tier)).map((batch, index) => ({
    isUnit: batch.tier === "test:unit",
    run: () => runMocha(root, { ...batch, times, log: join(root, ".setup", `mocha-${index}.log`) }),
  }));
  // The workers share these iterators, so each step runs once.
  const unit = batches.flatMap(({ isUnit, run }) => (isUnit ? [run] : [])).values();
  const others = [
    ...(tier === "test:unit" ? [] : await checks(root)).map((check) => () => runCheck(root, check)),
    ...batches.flatMap(({ isUnit, run }) => (isUnit ? [] : [run])),
  ].values();
  const worker = async () => sumOf([await collect(others), await collect(unit)]);
  // Unit tests mostly wait, so one more worker runs them beside the tests that need the CPU.
  return sumOf(await Promise.all([collect(unit), ...Array.from({ length: jobsOf(tier) }, worker)]));
}

/**
 * Groups the files of each tier. Neighbouring integration tests stay together, because they share servers. Unit tests
 * are assigned round-robin, because the slow ones are neighbours.
 */
export function batchesOf(all: readonly string[]): { tier: Tier; title: string; files: string[] }[] {
  return tiers.flatMap((tier) => {
    const files = all.filter((file) => tierOf(file) === tier);
    const size = BATCH_SIZE[tier];
    const count = Math.ceil(files.length / size);
    return Array.from({ length: count }, (_, index) => ({
      tier,
      title: `${tier}, batch ${index + 1} of ${count}`,
      files: files.filter((_, at) => (tier === "test:unit" ? at % count : Math.floor(at / size)) === index),
    }));
  });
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

async function checks(root: string): Promise<Check[]> {
  const contracts = await contractFolders(root);
  return [
    { title: "format (oxfmt)", command: ["oxfmt", "--check"] },
    // The build has already checked the package with tsc.
    { title: "lint and types (oxlint)", command: ["oxlint"] },
    { title: "types of the set-up scripts (tsc)", command: ["tsc", "-p", "tools/setup/tsconfig.json"] },
    ...contracts.map((contract): Check => ({
      title: `proto/${contract} (buf lint)`,
      command: ["buf", "lint", join("proto", contract)],
    })),
  ];
}

async function runCheck(root: string, check: Check): Promise<Outcome> {
  return step(check.title, async () => {
    const [tool, ...args] = check.command;
    const log = join(root, ".setup", `check-${check.title.replaceAll(/\W/g, "")}.log`);
    const { code } = await runChild(join(root, "node_modules", ".bin", tool), args, { cwd: root, log });
    if (code !== 0) throw new Error(`${tool} ${args.join(" ")}:\n${await lastLines(log, 200)}`);
    return { passed: 1, failed: 0, failures: [] };
  });
}
