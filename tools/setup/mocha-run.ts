import { randomUUID } from "node:crypto";
import { readFile } from "node:fs/promises";
import { join, relative } from "node:path";

import { runVariable, stopLeakedProcesses } from "./leaked-processes";
import type { Outcome } from "./outcome";
import { step } from "./progress.mjs";
import { runChild } from "./run-child.mjs";
import { onShutdown } from "./shutdown.mjs";

/** Which tests one mocha runs. */
export interface MochaRun {
  readonly title: string;
  /** Test files or globs. */
  readonly files: readonly string[];
  /** Added to the environment of mocha. */
  readonly variables?: Readonly<Record<string, string>>;
  /** File to which the seconds per test file are appended. */
  readonly times?: string;
  /**
   * File that collects the output. Failures are printed at once, and the file only after a crash or a hang.
   *
   * @default none: the output is streamed
   */
  readonly log?: string;
  /** Always prints the log at the end. */
  readonly verbose?: boolean;
  /** Called once, when mocha has exited. Returns the progress of the whole run, for the closing line. */
  readonly progress?: () => string;
}

/**
 * Runs mocha in a process of its own.
 *
 * @throws Error if mocha exits without reporting its counts, or fails without a failed test.
 */
export async function runMocha(
  root: string,
  { title, files, variables, times, log, verbose = false, progress }: MochaRun,
): Promise<Outcome> {
  return step(
    title,
    async ({ detail }) => {
      let outcome: Outcome | undefined;
      let hang: string | undefined;
      const run = randomUUID();
      // runChild does not return after a signal. Cleanups run in reverse order, so mocha has exited by then.
      const unregister = onShutdown(async () => {
        await stopLeakedProcesses(run, 0);
      });
      const end = await runChild(process.execPath, mochaArguments(root, files, times), {
        cwd: root,
        env: { ...process.env, ...variables, [runVariable]: run },
        ownsChildren: true,
        // Leaves time for the cleanup above before run.mjs kills this process.
        killAfterMs: 20_000,
        ...(log === undefined ? {} : { log }),
        onMessage: (message) => {
          outcome = outcomeOf(message) ?? outcome;
          if (hasText(message, "hang")) hang = message.hang;
          if (log !== undefined && hasText(message, "failure"))
            console.log(`\n✗ ${message.failure.replaceAll("\n", "\n  ")}\n`);
        },
      });
      const leaks = (await stopLeakedProcesses(run)).map((command) =>
        [`killed a process that a test left running: ${command}`, ...files].join("\n"),
      );
      unregister();
      const position = progress === undefined ? "" : ` [${progress()}]`;
      const hasCrashed = outcome === undefined || (outcome.failed === 0 && end.code !== 0);
      if (log !== undefined && (verbose || hasCrashed || hang !== undefined))
        console.log(await readFile(log, "utf8"));
      if (outcome === undefined || hasCrashed) {
        detail(`${hang === undefined ? "crashed" : "did not exit"}${position}`);
        const crash = `mocha crashed (exit code ${end.code ?? "none"}, signal ${end.signal ?? "none"})`;
        throw new Error([`${hang ?? crash} in:`, ...files].join("\n"));
      }
      if (outcome.passed + outcome.failed === 0) throw new Error("mocha found no test to run.");
      const output = log !== undefined && outcome.failed > 0 ? `, output in ${relative(root, log)}` : "";
      detail(`${outcome.passed} passed, ${outcome.failed} failed${output}${position}`);
      return { ...outcome, leaks };
    },
    { writes: true, failed: ({ failed }) => failed > 0 },
  );
}

function mochaArguments(root: string, files: readonly string[], times: string | undefined): string[] {
  return [
    join(root, "node_modules", "mocha", "bin", "mocha.js"),
    "--reporter",
    join(__dirname, "counting-reporter.ts"),
    ...(times === undefined ? [] : ["--reporter-option", `times=${times}`]),
    ...files,
  ];
}

function hasText<Key extends string>(message: unknown, key: Key): message is Record<Key, string> {
  return message !== null && typeof message === "object" && key in message;
}

function outcomeOf(message: unknown): Outcome | undefined {
  if (message === null || typeof message !== "object") return undefined;
  if (!("passed" in message) || typeof message.passed !== "number") return undefined;
  if (!("failed" in message) || typeof message.failed !== "number") return undefined;
  if (!("failures" in message) || !Array.isArray(message.failures)) return undefined;
  return { passed: message.passed, failed: message.failed, failures: message.failures.map(String) };
}
