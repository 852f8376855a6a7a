#!/usr/bin/env node
import { nodeVersionProblem } from "../provider/util/node-version";
import { interruptText, runCommandLine } from "./commands";
import { exitCodes } from "./exit-codes";

const tooOld = nodeVersionProblem();
if (tooOld !== undefined) {
  process.stderr.write(`pulumi-cosi: ${tooOld}\n`);
  process.exit(exitCodes.cannotRun);
}

const args = process.argv.slice(2);
const interrupt = new AbortController();
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
  process.on(signal, () => {
    if (interrupt.signal.aborted) process.exit(exitCodes.interrupted);
    process.stderr.write(`\n${interruptText(args)}\n`);
    interrupt.abort();
  });
}

// A driver's process and a forwarded port do not keep Node.js running, so a command that waits for one would exit with 0.
const running = setInterval(() => undefined, 60_000);

// Some CI systems give a job a terminal, where a question would wait until the job times out.
const canAsk = process.stdin.isTTY && process.stderr.isTTY && !process.env["CI"];

async function readInput(maxMiB: number): Promise<string> {
  const { readStreamText } = await import("./input.js");
  return readStreamText(process.stdin, "the input", maxMiB);
}

async function askSecret(question: string): Promise<string | undefined> {
  const { askHidden } = await import("./hidden-prompt.js");
  return askHidden(question, interrupt.signal);
}

runCommandLine(args, {
  out: (text) => process.stdout.write(text),
  err: (text) => process.stderr.write(text),
  input: process.stdin.isTTY ? undefined : readInput,
  interactive: process.stderr.isTTY,
  screen: process.stdout.isTTY
    ? {
        columns: process.stdout.columns || 80,
        hasColour: !process.env["NO_COLOR"] && process.env["TERM"] !== "dumb",
      }
    : undefined,
  askSecret: canAsk ? askSecret : undefined,
  environment: process.env,
  folder: process.cwd(),
  interrupt: interrupt.signal,
})
  .finally(() => {
    clearInterval(running);
  })
  .then(
    (code) => {
      // process.exit would truncate output that is written to a pipe.
      process.exitCode = code;
    },
    (error: unknown) => {
      process.stderr.write(
        `pulumi-cosi: ${error instanceof Error ? (error.stack ?? error.message) : String(error)}\n`,
      );
      process.exitCode = exitCodes.cannotRun;
    },
  );
