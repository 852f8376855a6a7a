import { execFileSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";

import { quote } from "shlex";

import { testFiles, tierOf } from "../../test/tiers";
import { TestSelector, type Sources } from "./affected-tests";
import { importGraph } from "./import-graph";
import { NOTHING_RAN, sumOf, type Outcome } from "./outcome";
import { storesVariable } from "./required-tools";
import { staticChecks } from "./static-checks";
import { runPlan, scheduled } from "./test-command";

/**
 * Runs the checks and the tests of `.ci/run` that the changes since a commit can affect, and says what it left out.
 *
 * @param args - The commit, `--full` to include the affected files of `test:full`, `--list` to run nothing, and
 * `--verbose` to print every test.
 */
export async function runChanged(root: string, args: readonly string[]): Promise<Outcome> {
  const { values, positionals } = parseArgs({
    args: [...args],
    options: {
      full: { type: "boolean", default: false },
      list: { type: "boolean" },
      verbose: { type: "boolean", default: false },
    },
    allowPositionals: true,
  });
  if (positionals.length > 1)
    throw new Error("Usage: npm run test:changed -- [COMMIT] [--full] [--list] [--verbose]");
  const [since = "@{upstream}"] = positionals;
  const changed = changedFiles(root, since);
  const sources = await readSources(root);
  // Whatever imported a deleted module has changed too, or fails the type check.
  const present = changed.filter((file) => !file.endsWith(".ts") || existsSync(join(root, file)));
  const { tests, selectingAll, stores } = new TestSelector(sources).select(present);
  const { files, slow } = splitBySpeed(tests, changed, values.full);
  const allChecks = await staticChecks(root);
  const checks = allChecks.filter(({ inputs }) => changed.some((file) => inputs.test(file)));
  if (stores !== undefined) process.env[storesVariable] ??= stores.join(",");

  const unaffected = sources.tests.filter((file) => tierOf(file) !== "test:full" && !tests.includes(file));
  const leftOut = `Left out:${list([
    `${unaffected.length} files of .ci/run that the changes do not reach`,
    ...(stores === undefined ? [] : [`the store suite on stores other than ${process.env[storesVariable]}`]),
    ...allChecks.filter((check) => !checks.includes(check)).map(({ title }) => title),
  ])}`;
  console.log(`Changed since ${since}: ${changed.length} files. Selected: ${files.length} test files.`);
  if (selectingAll.length > 0) console.log(`These changes select every test:${list(selectingAll)}`);
  const batches = await scheduled(root, files, sources.graph);
  const outcome = await runPlan(root, {
    checks,
    batches,
    listOnly: values.list === true,
    verbose: values.verbose,
  });
  console.log(leftOut);
  return sumOf([outcome, { ...NOTHING_RAN, notes: slowFilesNote(slow, since) }]);
}

/** Separates the affected files that run from the slow ones that do not. A slow file that has changed always runs. */
export function splitBySpeed(affected: readonly string[], changed: readonly string[], includesSlow: boolean) {
  const { files = [], slow = [] } = Object.groupBy(affected, (file) =>
    includesSlow || tierOf(file) !== "test:full" || changed.includes(file) ? "files" : "slow",
  );
  return { files, slow };
}

/** The lines before the total, so that a run without failures does not look complete. */
export function slowFilesNote(slow: readonly string[], since: string): string[] {
  if (slow.length === 0) return [];
  return [
    `The changes can also affect these files of test:full, which did NOT run:${list(slow)}`,
    `To run all ${slow.length}: npm run test:changed -- ${quote(since)} --full`,
  ];
}

const list = (items: readonly string[]) => items.map((item) => `\n  ${item}`).join("");

/** The files that differ from the common ancestor with a commit, including uncommitted and untracked ones. */
export function changedFiles(root: string, since: string): string[] {
  let base: string;
  try {
    base = git(root, "merge-base", "--end-of-options", since, "HEAD").trim();
  } catch (error) {
    throw new Error(`Cannot compare with "${since}". Name a commit: npm run test:changed -- main`, {
      cause: error,
    });
  }
  const tracked = git(root, "diff", "-z", "--name-only", "--no-renames", base, "--");
  const untracked = git(root, "ls-files", "-z", "--others", "--exclude-standard");
  return `${tracked}${untracked}`.split("\0").filter((file) => file !== "");
}

export async function readSources(root: string): Promise<Sources> {
  const code = git(root, "ls-files", "-z", "--cached", "--others", "--exclude-standard")
    .split("\0")
    .filter((file) => /^(?!examples\/).*(?<!\.d)\.ts$/.test(file) && existsSync(join(root, file)));
  const graph = await importGraph(root, code);
  const texts = new Map([...graph.keys()].map((file) => [file, readFileSync(join(root, file), "utf8")]));
  return { tests: testFiles("test:full"), graph, textOf: (file) => texts.get(file) ?? "" };
}

function git(root: string, ...args: string[]): string {
  return execFileSync("git", args, { cwd: root, encoding: "utf8", stdio: "pipe" });
}
