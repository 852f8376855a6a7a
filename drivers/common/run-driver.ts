import { packageFile, packageVersion } from "../../provider/util/package-info";
import type { Calls } from "./calls/calls";
import { ConfigError } from "./config-error";
import type { Log, LogFields } from "./log";
import { type Service, startServer } from "./server/driver-server";
import type { SocketConfig } from "./server/socket-config";

/** EX_CONFIG of sysexits.h. */
const EXIT_CONFIG = 78;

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
  /** What the first line of the log names. */
  readonly about: LogFields;
  /** Ends what goes on without a caller. @default there is no such thing */
  readonly stop?: () => Promise<unknown>;
}

/**
 * Runs a driver as the program of this process: it serves until SIGTERM or SIGINT, then lets the calls in flight end,
 * removes its socket and exits with 0. A wrong configuration ends it with status 78, anything else that keeps it from
 * serving with 1, and one line on stderr. `--help` and `--version` need no configuration; other arguments are ignored.
 *
 * @param make - reads the configuration and makes the driver.
 */
export function runDriver(
  program: DriverProgram,
  make: () => RunnableDriver | Promise<RunnableDriver>,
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
  // Whoever started the driver may close the other end; that is no reason to stop serving.
  process.stderr.on("error", () => undefined);
  serve(make).catch((error: unknown) => {
    const reason = error instanceof Error ? error.message : String(error);
    process.stderr.write(`${program.name}: ${reason.replace(/\s+/g, " ")}\n`);
    process.exit(error instanceof ConfigError ? EXIT_CONFIG : 1);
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

async function serve(make: () => RunnableDriver | Promise<RunnableDriver>): Promise<void> {
  const { socket, services, calls, log, about, stop: stopWork } = await make();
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
