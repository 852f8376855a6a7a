/**
 * Supervises a child driver. Pulumi kills the provider host without notice, so this process stops the driver when
 * its stdin closes or the engine exits.
 *
 * It reads a {@link StartRequest} from stdin (arguments would expose secrets), followed by any number of
 * {@link linesCommand} commands. It writes one {@link SupervisorEvent} per line to stdout.
 *
 * If this process is killed, the host stops the driver. If both are killed at once, the driver keeps running.
 */
import { spawn } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import * as readline from "node:readline";
import { errorText } from "../../util/error-text";
import { terminationGraceMs, signalGroup, type DriverGroup } from "../../util/process-group";
import { mapValues } from "../../util/values";
import { exitStatus, linesCommand, LastLines } from "./last-lines";
import { watchEngine } from "../../util/host-process";
import { createSocketPath } from "../connect/endpoint";

export interface StartRequest {
  /** `{endpoint}` is substituted in arguments and variables. */
  readonly command: readonly [string, ...string[]];
  /** The complete environment, except for the endpoint. */
  readonly environment: Readonly<Record<string, string>>;
  /** Name of the endpoint variable. */
  readonly variable: string;
  readonly workingDirectory: string;
  readonly engine?: string;
}

export type SupervisorEvent =
  | ({ readonly event: "started"; readonly endpoint: string } & DriverGroup)
  | { readonly event: "failed"; readonly reason: string }
  /** The response to {@link linesCommand}. */
  | { readonly event: "lines"; readonly lastLines: readonly string[] }
  | { readonly event: "exited"; readonly how: string; readonly lastLines: readonly string[] };

/** Limit for draining output after an exit. A background process can hold the streams open. */
const streamGraceMilliseconds = 500;
/** A driver's log line can arrive slightly after its response. */
const readingMilliseconds = 100;

function report(event: SupervisorEvent): void {
  process.stdout.write(`${JSON.stringify(event)}\n`);
}

/**
 * Starts the driver with the given socket path.
 *
 * @returns A function that returns its last output.
 * @throws Error if an argument or variable is invalid.
 */
function supervise(request: StartRequest, socket: string): () => string[] {
  const folder = path.dirname(socket);
  const endpoint = `unix://${socket}`;
  const fill = (text: string): string => text.replaceAll("{endpoint}", endpoint);
  const [program, ...args] = request.command;
  const environment = mapValues(request.environment, fill);
  const outputs = { stdout: new LastLines(), stderr: new LastLines() };
  const driver = spawn(program, args.map(fill), {
    cwd: request.workingDirectory,
    env: { ...environment, [request.variable]: endpoint },
    stdio: ["ignore", "pipe", "pipe"],
    // A separate process group, so that terminal signals do not interrupt calls in flight.
    detached: true,
  });
  for (const stream of ["stdout", "stderr"] as const) {
    driver[stream].on("data", (chunk: Buffer) => {
      outputs[stream].add(chunk);
    });
  }

  const exit = (): never => {
    fs.rmSync(folder, { recursive: true, force: true });
    process.exit(0);
  };
  let stopping = false;
  const stop = (): void => {
    if (stopping) return;
    stopping = true;
    signalGroup(driver.pid, "SIGTERM");
    setTimeout(() => {
      signalGroup(driver.pid, "SIGKILL");
      setTimeout(exit, streamGraceMilliseconds);
    }, terminationGraceMs);
  };
  // Prefer stderr, so that verbose stdout does not hide the error.
  const lastLines = (): string[] => {
    const errors = outputs.stderr.get();
    return errors.length > 0 ? errors : outputs.stdout.get();
  };
  driver.once("spawn", () => {
    const { pid } = driver;
    if (pid !== undefined) report({ event: "started", endpoint, pid, folder });
  });
  driver.once("error", (error) => {
    report({ event: "failed", reason: error.message });
    exit();
  });
  driver.once("exit", (code, signal) => {
    const unexpected = !stopping;
    const finish = (): void => {
      // Kill any processes that the driver left behind.
      signalGroup(driver.pid, "SIGKILL");
      if (unexpected) {
        const how = signal === null ? exitStatus(code) : `signal ${signal}`;
        report({ event: "exited", how, lastLines: lastLines() });
      }
      exit();
    };
    driver.once("close", finish);
    // During a shutdown, the remaining members of the group get the full grace period.
    if (unexpected || !signalGroup(driver.pid, 0)) setTimeout(finish, streamGraceMilliseconds);
  });
  process.stdin.on("close", stop);
  for (const signal of ["SIGTERM", "SIGINT", "SIGHUP"] as const) process.on(signal, stop);
  if (request.engine !== undefined) watchEngine(request.engine, stop);
  return lastLines;
}

function reportLines(lastLines: () => string[]): void {
  report({ event: "lines", lastLines: lastLines() });
}

/** Reports through stdout, because stderr is discarded. */
function fail(reason: string): never {
  report({ event: "failed", reason });
  process.exit(1);
}

function start(request: StartRequest): () => string[] {
  let socket: string;
  try {
    socket = createSocketPath();
  } catch (error) {
    fail(`cannot create a folder for its socket: ${errorText(error)}. Set TMPDIR to a writable folder`);
  }
  try {
    return supervise(request, socket);
  } catch (error) {
    fs.rmSync(path.dirname(socket), { recursive: true, force: true });
    fail(errorText(error));
  }
}

// The host may already have exited.
process.stdout.on("error", () => undefined);
let lastLines: (() => string[]) | undefined;
readline.createInterface({ input: process.stdin }).on("line", (line) => {
  if (lastLines === undefined) {
    lastLines = start(JSON.parse(line) as StartRequest);
  } else if (line === linesCommand) {
    setTimeout(reportLines, readingMilliseconds, lastLines);
  }
});
