import { invalidConfigStatus } from "../../provider/contracts/driver-texts";
import { errorText } from "../../provider/util/error-text";
import { nodeVersionProblem } from "../../provider/util/node-version";
import { packageFile, packageVersion } from "../../provider/util/package-info";
import type { Calls } from "./calls/calls";
import { ConfigError } from "./environment";
import type { Log, LogFields } from "./log";
import { type Service, startServer } from "./server/driver-server";
import type { SocketConfig } from "./server/socket-config";

/** Describes a driver's executable for `--help`. */
export interface DriverProgram {
  readonly name: string;
  readonly summary: string;
  /** The main environment variables, with a one-line description each. */
  readonly variables: Readonly<Record<string, string>>;
  /** Path of the driver's manual from the package root. */
  readonly manual: string;
}

/** A driver that is ready to serve. */
export interface RunnableDriver {
  readonly socket: SocketConfig;
  readonly services: readonly Service[];
  readonly calls: Calls;
  readonly log: Log;
  /** Fields of the startup log line. */
  readonly about: LogFields;
  /** Stops background work. */
  readonly stop?: () => Promise<unknown>;
}

/**
 * Serves until SIGTERM or SIGINT, then finishes the calls in flight, removes the socket and exits with 0. Exits with
 * 78 for invalid configuration and 1 for other startup failures. Arguments other than `--help` and `--version` are
 * ignored.
 */
export function runDriver(
  program: DriverProgram,
  create: () => RunnableDriver | Promise<RunnableDriver>,
): void {
  const args = process.argv.slice(2);
  if (args.includes("--help") || args.includes("-h")) {
    process.stdout.write(help(program));
    return;
  }
  if (args.includes("--version")) {
    process.stdout.write(`${packageVersion()}\n`);
    return;
  }
  // Keep serving if the parent closes stderr.
  process.stderr.on("error", () => undefined);
  serve(create).catch((error: unknown) => {
    process.stderr.write(`${program.name}: ${errorText(error).replace(/\s+/g, " ")}\n`);
    process.exit(error instanceof ConfigError ? invalidConfigStatus : 1);
  });
}

function help({ name, summary, variables, manual }: DriverProgram): string {
  const width = Math.max(...Object.keys(variables).map((variable) => variable.length));
  return [
    `Usage: ${name} [--help] [--version]`,
    "",
    summary,
    "Runs until SIGTERM or SIGINT. Exits with status 78 if the configuration is invalid.",
    "",
    "Main environment variables:",
    ...Object.entries(variables).map(([variable, meaning]) => `  ${variable.padEnd(width)}  ${meaning}`),
    "",
    `All variables and parameters: ${packageFile(manual)}`,
    "",
  ].join("\n");
}

async function serve(create: () => RunnableDriver | Promise<RunnableDriver>): Promise<void> {
  const tooOld = nodeVersionProblem();
  if (tooOld !== undefined) throw new Error(tooOld);
  const { socket, services, calls, log, about, stop: stopWork } = await create();
  const server = await startServer(socket, services);
  log.info("serving", { ...about, socket: socket.path });

  let stopping = false;
  const stop = (signal: NodeJS.Signals) => {
    if (stopping) {
      return;
    }
    stopping = true;
    log.info("stopping", { signal });
    const work = Promise.all([calls.settled(), stopWork?.()]);
    void server
      .stop(work)
      .then(() => calls.settled())
      .then(() => process.exit(0));
  };
  process.on("SIGTERM", stop);
  process.on("SIGINT", stop);
}
