import { appendFileSync } from "node:fs";
import { relative } from "node:path";
import { inspect } from "node:util";

import Mocha from "mocha";

import { CpuMeter } from "./cpu-meter";

/** Longer than any test's servers and child processes need to exit. */
const END_WITHIN_MS = 30_000;

/** The full title, file, stack trace, causes and difference of a failed test or hook. */
function failureOf(test: Mocha.Test, error: Error & { actual?: unknown; expected?: unknown }): string {
  // Mocha has turned the two values into text if it can compare them.
  const { actual, expected, cause } = error;
  return [
    test.fullTitle(),
    ...(test.file === undefined ? [] : [test.file]),
    // A test can change the message after the stack was captured.
    ...(error.stack?.includes(error.message) ? [] : [error.message]),
    ...(error.stack === undefined ? [] : [error.stack]),
    ...(cause === undefined ? [] : [`Caused by: ${inspect(cause)}`]),
    ...(typeof actual === "string" && typeof expected === "string"
      ? [Mocha.reporters.Base.generateDiff(actual, expected).trim()]
      : []),
  ].join("\n");
}

/** Appends a line with elapsed seconds, path and CPU seconds for each test file, hooks included. */
function recordTimes(runner: Mocha.Runner, output: string, meter: CpuMeter): void {
  const times = new Map<string, { elapsed: number; cpu: number }>();
  const read = () => ({ elapsed: performance.now() / 1000, cpu: meter.seconds() });
  let last = read();
  runner.on(Mocha.Runner.constants.EVENT_SUITE_END, ({ file, parent }) => {
    if (file === undefined || parent?.root !== true) return;
    const now = read();
    const { elapsed, cpu } = times.get(file) ?? { elapsed: 0, cpu: 0 };
    times.set(file, { elapsed: elapsed + now.elapsed - last.elapsed, cpu: cpu + now.cpu - last.cpu });
    last = now;
  });
  runner.once(Mocha.Runner.constants.EVENT_RUN_END, () => {
    for (const [file, { elapsed, cpu }] of times)
      appendFileSync(
        output,
        `${elapsed.toFixed(1)}\t${relative(".", file)}\t${Math.max(cpu, 0).toFixed(1)}\n`,
      );
  });
}

/** Counts the passed tests of each file, by its path from the working directory. */
function countByFile(runner: Mocha.Runner): Record<string, number> {
  const counts: Record<string, number> = {};
  runner.on(Mocha.Runner.constants.EVENT_TEST_PASS, ({ file = "" }) => {
    const path = relative(".", file);
    counts[path] = (counts[path] ?? 0) + 1;
  });
  return counts;
}

/**
 * Mocha's `spec` reporter, which also sends each failure to the parent process at once, and the counts and CPU time at the
 * end. If a test leaks a handle that keeps mocha running, the reporter sends the open handles and exits with code 70.
 */
class CountingReporter extends Mocha.reporters.Spec {
  constructor(runner: Mocha.Runner, options: Mocha.MochaOptions) {
    super(runner, options);
    const { endWithinMs: given, times } = (options.reporterOptions ?? {}) as Record<string, unknown>;
    const meter = new CpuMeter();
    if (typeof times === "string") recordTimes(runner, times, meter);
    const failures: string[] = [];
    const passedByFile = countByFile(runner);
    runner.on(Mocha.Runner.constants.EVENT_TEST_FAIL, (test, error: Error) => {
      failures.push(failureOf(test, error));
      // A hook outside any `describe` belongs to every file of the batch.
      process.send?.({ failure: failures.at(-1), file: test.parent?.root === false ? test.file : undefined });
    });
    runner.once(Mocha.Runner.constants.EVENT_RUN_END, () => {
      const { passes: passed, failures: failed } = this.stats;
      process.send?.({ passed, failed, failures, passedByFile, cpuSeconds: meter.seconds() });
      const end = (): void => {
        const hang = `mocha did not exit after the last test (open handles: ${process.getActiveResourcesInfo().join(", ")})`;
        console.error(hang);
        // Mocha sets its own code at the exit.
        process.once("exit", () => {
          process.exitCode = 70;
        });
        if (process.send === undefined) process.exit();
        process.send({ hang }, () => process.exit());
      };
      setTimeout(end, given === undefined ? END_WITHIN_MS : Number(given)).unref();
    });
  }
}

export = CountingReporter;
