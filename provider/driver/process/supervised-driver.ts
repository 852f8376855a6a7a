import { spawn } from "node:child_process";
import * as fs from "node:fs";
import { Socket } from "node:net";
import * as path from "node:path";
import { pTimeout } from "../../../gen/libraries";
import type { EndpointVariable } from "../../contracts/contract";
import { errorText } from "../../util/error-text";
import { canonical } from "../../util/values";
import { parseSocketEndpoint, type SocketEndpoint } from "../connect/endpoint";
import { terminateGroup, type DriverGroup } from "../../util/process-group";
import { engineAddress } from "../../util/host-process";
import { exitStatus, linesCommand } from "./last-lines";
import type { StartRequest } from "./supervisor";
import { readEvents } from "./supervisor-events";
import { CosiError } from "../../util/errors";

/** A driver that runs as long as this process, or until {@link SupervisedDriver.stop}. */
export interface SupervisedDriver {
  readonly endpoint: SocketEndpoint;
  /** True once the driver has been identified. Only then is it restarted after an exit (GRPC-110). */
  served: boolean;
  /** The exit status and last output, or `undefined` while the driver runs. */
  exited(): string | undefined;
  /** Not masked. Empty after the driver has exited. */
  lastLines(): Promise<readonly string[]>;
  /** Stops the driver and waits for it to exit. */
  stop(): Promise<void>;
}

/** Variables to set for a driver. `undefined` removes an inherited variable. */
type Variables = Readonly<Record<string, string | undefined>>;

/** Per run. */
const maximumRestarts = 5;

/** A supervisor that takes longer is considered dead. */
const responseTimeoutMs = 2_000;

/** The driver processes of a run. */
export class DriverProcesses {
  readonly #running = new Map<string, Promise<SupervisedDriver>>();
  /** Drivers that are being stopped because their supervisor died. */
  readonly #orphans = new Map<string, Promise<void>>();
  /** Exit reports by command and environment. */
  readonly #exits = new Map<string, string[]>();

  /**
   * Starts one driver per command and environment, and restarts it up to 5 times per run.
   *
   * The driver receives a socket path in a new private folder through `variable`. A program name without a slash
   * is resolved among the bundled drivers, then in `node_modules/.bin` from the working directory upward, then in
   * PATH.
   *
   * @throws ConnectFailure if the driver cannot be started or has exited too often.
   */
  start(
    command: readonly string[],
    environment: Variables = {},
    variable: EndpointVariable = "COSI_ENDPOINT",
  ): Promise<SupervisedDriver> {
    const key = canonical([command, environment, Object.keys(environment).sort(), variable]);
    const known = this.#running.get(key);
    if (known !== undefined) return known;
    const earlier = this.#exits.get(key) ?? [];
    if (earlier.length > maximumRestarts) return Promise.reject(restartLimitError(earlier));
    const startNow = (): Promise<SupervisedDriver> =>
      start(command, environment, variable, {
        forget: (end) => {
          // A supervisor exits after its driver, so a replacement may already be running.
          if (this.#running.get(key) === driver) this.#running.delete(key);
          if (end !== undefined) this.#exits.set(key, [...earlier, end]);
        },
        stopOrphan: (group) => {
          const termination = terminateGroup(group).finally(() => this.#orphans.delete(key));
          this.#orphans.set(key, termination);
          return termination;
        },
      });
    const orphan = this.#orphans.get(key);
    const driver: Promise<SupervisedDriver> = orphan === undefined ? startNow() : orphan.then(startNow);
    this.#running.set(key, driver);
    return driver;
  }

  async stopAll(): Promise<void> {
    const drivers = await Promise.allSettled(this.#running.values());
    this.#exits.clear();
    await Promise.all([
      ...drivers.map((driver) => (driver.status === "fulfilled" ? driver.value.stop() : Promise.resolve())),
      ...this.#orphans.values(),
    ]);
  }
}

function restartLimitError(earlier: readonly string[]): Error {
  return new CosiError(
    "DriverStartFailed",
    `the driver exited ${earlier.length} times and will not be restarted. Last exit: ${earlier.at(-1) ?? ""}`,
  );
}

interface ExitHandlers {
  /** Called when the driver becomes unusable, with a report if it exited unexpectedly. */
  readonly forget: (end?: string) => void;
  /** Stops a driver whose supervisor died. */
  readonly stopOrphan: (group: DriverGroup) => Promise<void>;
}

async function start(
  command: readonly string[],
  environment: Variables,
  variable: EndpointVariable,
  { forget, stopOrphan }: ExitHandlers,
): Promise<SupervisedDriver> {
  const [program, ...args] = command;
  if (program === undefined) throw new CosiError("DriverStartFailed", "the driver's command is empty");
  const engine = engineAddress();
  const request: StartRequest = {
    command: [...executable(program), ...args],
    environment: driverEnvironment(environment),
    variable,
    workingDirectory: process.cwd(),
    ...(engine === undefined ? {} : { engine }),
  };
  // Detached, so that Ctrl-C does not kill the driver while calls are in flight.
  const supervisor = spawn(
    process.execPath,
    [require.resolve("pulumi-cosi/provider/driver/process/supervisor")],
    {
      detached: true,
      // The supervisor must not inherit Pulumi's variables either.
      env: driverEnvironment({}),
      stdio: ["pipe", "pipe", "ignore"],
    },
  );
  supervisor.unref();
  let group: DriverGroup | undefined;
  let end: string | undefined;
  const closed = new Promise<void>((resolve) =>
    supervisor.once("close", (code, signal) => {
      // Status 0 means that the driver has exited. Otherwise it must be stopped from here (GRPC-107).
      if (group === undefined || code === 0) {
        resolve();
        return;
      }
      if (end === undefined) {
        end = `its supervisor exited with ${signal ?? exitStatus(code)}, so it was stopped`;
        forget(end);
      }
      resolve(stopOrphan(group));
    }),
  );
  /** Pending `lastLines` requests, in order. */
  const waiting: ((lines: readonly string[]) => void)[] = [];
  const endpoint = await new Promise<SocketEndpoint>((resolve, reject) => {
    const fail = (reason: string): void => {
      end ??= reason;
      forget();
      reject(
        new CosiError(
          "DriverStartFailed",
          `the driver ${JSON.stringify(program)} could not be started: ${reason}`,
        ),
      );
    };
    supervisor.on("error", (error) => {
      fail(error.message);
    });
    supervisor.once("close", () => {
      fail("its supervisor exited");
      for (const respond of waiting.splice(0)) respond([]);
    });
    readEvents(
      supervisor.stdout,
      (event) => {
        switch (event.event) {
          case "started":
            group = event;
            resolve(parseSocketEndpoint(event.endpoint));
            break;
          case "failed":
            fail(event.reason);
            break;
          case "lines":
            waiting.shift()?.(event.lastLines);
            break;
          case "exited":
            end = [`it exited with ${event.how}`, ...event.lastLines].join("\n");
            forget(end);
            break;
        }
      },
      (error) => {
        fail(`its supervisor sent an invalid event: ${errorText(error)}`);
        // Closing stdin stops the driver.
        supervisor.stdin.end();
      },
    );
    supervisor.stdin.on("error", () => undefined);
    supervisor.stdin.write(`${JSON.stringify(request)}\n`);
  });
  // A running driver must not keep this process alive.
  const pipes = [supervisor.stdin, supervisor.stdout].filter((pipe) => pipe instanceof Socket);
  for (const pipe of pipes) pipe.unref();
  return {
    endpoint,
    served: false,
    exited: () => end,
    lastLines: () => {
      if (end !== undefined) return Promise.resolve([]);
      const lines = new Promise<readonly string[]>((resolve) => waiting.push(resolve));
      supervisor.stdin.write(`${linesCommand}\n`);
      return pTimeout(lines, { milliseconds: responseTimeoutMs, fallback: () => [] });
    },
    stop: async () => {
      forget();
      for (const pipe of pipes) pipe.ref();
      supervisor.stdin.end();
      await closed;
    },
  };
}

/** Resolves bundled drivers directly, because the package manager may not have linked them. */
export function executable(program: string): [string, ...string[]] {
  const manifestFile = require.resolve("pulumi-cosi/package.json");
  const { bin } = JSON.parse(fs.readFileSync(manifestFile, "utf8")) as {
    bin: Readonly<Record<string, string>>;
  };
  const file = Object.hasOwn(bin, program) ? bin[program] : undefined;
  return file === undefined ? [program] : [process.execPath, path.join(path.dirname(manifestFile), file)];
}

/** Not inherited: Pulumi's variables include the passphrase, and the other prefixes are reserved by the contracts. */
const foreignPrefixes = ["PULUMI_", "COSI_", "Deployment_"];

export function driverEnvironment(own: Variables): Record<string, string> {
  const inherited = Object.entries(process.env).filter(
    ([name]) => !Object.hasOwn(own, name) && !foreignPrefixes.some((prefix) => name.startsWith(prefix)),
  );
  const environment = Object.fromEntries(
    [...inherited, ...Object.entries(own)].filter(
      (entry): entry is [string, string] => entry[1] !== undefined,
    ),
  );
  environment["PATH"] = [...binFolders(process.cwd()), environment["PATH"] ?? ""].join(path.delimiter);
  return environment;
}

function binFolders(folder: string): string[] {
  const parent = path.dirname(folder);
  const here = path.join(folder, "node_modules", ".bin");
  return parent === folder ? [here] : [here, ...binFolders(parent)];
}
