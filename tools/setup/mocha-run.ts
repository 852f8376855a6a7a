import { randomUUID } from "node:crypto";
import { readFile } from "node:fs/promises";
import { join, relative } from "node:path";

import type { MissingTool } from "../toolchain/provide-tool";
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
  /** File to which the elapsed and CPU seconds of each test file are appended. */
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
  /** Fails a test that skips. */
  readonly forbidsSkips?: boolean;
  /** Called after mocha has exited by itself, for each file that had no failure and lacked no tool. */
  readonly onPassed?: (file: string, tests: number) => void;
}

/** The counts that the reporter sends at the end. */
interface Report extends Outcome {
  readonly passedByFile: Readonly<Record<string, number>>;
  /** Includes servers and other child processes. */
  readonly cpuSeconds: number;
}

/** A failure, or a skip by `skipIfUnavailable`. Without `file`, an absolute path, it concerns every file. */
type Problem = ({ readonly failure: string } | { readonly missing: MissingTool }) & {
  readonly file?: string;
};

/**
 * Runs mocha in a process of its own.
 *
 * @throws Error if mocha exits without reporting its counts, or fails without a failed test.
 */
export async function runMocha(root: string, options: MochaRun): Promise<Outcome> {
  const { title, files, variables, log, verbose = false, progress, onPassed } = options;
  return step(
    title,
    async ({ detail }) => {
      let outcome: Report | undefined;
      const problems: Problem[] = [];
      let hang: string | undefined;
      const run = randomUUID();
      // runChild does not return after a signal. Cleanups run in reverse order, so mocha has exited by then.
      const unregister = onShutdown(async () => {
        await stopLeakedProcesses(run, 0);
      });
      const end = await runChild(process.execPath, mochaArguments(root, options), {
        cwd: root,
        env: { ...process.env, ...variables, [runVariable]: run },
        ownsChildren: true,
        // Leaves time for the cleanup above before the limit in shutdown.mjs.
        killAfterMs: 20_000,
        ...(log === undefined ? {} : { log }),
        onMessage: (received) => {
          if (received === null || typeof received !== "object") return;
          const message = received as Report | Problem | { readonly hang: string };
          if ("passedByFile" in message) outcome = message;
          else if ("hang" in message) hang = message.hang;
          else problems.push(message);
          if (log !== undefined && "failure" in message)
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
      const { passed, failed, failures, passedByFile, cpuSeconds } = outcome;
      for (const path of hang === undefined ? files : []) {
        if (problems.every(({ file }) => file !== undefined && relative(root, file) !== path))
          onPassed?.(path, passedByFile[path] ?? 0);
      }
      const missing = problems.flatMap((problem) => ("missing" in problem ? [problem.missing] : []));
      const output = log !== undefined && failed > 0 ? `, output in ${relative(root, log)}` : "";
      detail(`${passed} passed, ${failed} failed, ${cpuSeconds.toFixed(1)} CPU s${output}${position}`);
      return { passed, failed, failures, leaks, missing };
    },
    { writes: true, failed: ({ failed }) => failed > 0 },
  );
}

function mochaArguments(root: string, { files, times, forbidsSkips }: MochaRun): string[] {
  return [
    join(root, "node_modules", "mocha", "bin", "mocha.js"),
    "--reporter",
    join(__dirname, "counting-reporter.ts"),
    ...(times === undefined ? [] : ["--reporter-option", `times=${times}`]),
    ...(forbidsSkips === true ? ["--forbid-pending"] : []),
    ...files,
  ];
}
