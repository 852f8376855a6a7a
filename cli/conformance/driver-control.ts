import { setTimeout as sleep } from "node:timers/promises";
import * as fs from "node:fs";
import * as net from "node:net";
import * as os from "node:os";
import * as path from "node:path";
import type { EndpointVariable } from "../../provider/contracts/contract";
import { maximumSocketPathBytes } from "../../provider/driver/connect/endpoint";
import { driverEnvironment, executable } from "../../provider/driver/process/supervised-driver";
import { removeFolder } from "../../provider/util/process-group";
import { describeExit, DriverProcess, DriverWatch } from "./driver-process";
import { pause } from "./inconclusive";

export interface StartOptions {
  readonly workingDirectory?: string;
  /** Additional variables. `undefined` unsets one. */
  readonly environment?: Readonly<Record<string, string | undefined>>;
}

const pollIntervalMs = 50;
const noticeMilliseconds = 500;
const exitTimeoutMs = 5_000;
/** Bounded, because an unreaped zombie stays in the process list. */
const reapTimeoutMs = 500;
const socketName = "driver.sock";
const endpointPlaceholder = "{endpoint}";

/** The driver did not start listening. */
export class DriverStartError extends Error {
  override readonly name = "DriverStartError";
}

/** Starts, stops and restarts the driver, with private socket and temporary directories. */
export class DriverControl {
  readonly #folder: string;
  readonly socketFolder: string;
  readonly socket: string;
  /** TMPDIR of the driver. */
  readonly temporaryFolder: string;
  /** Descriptions of unexpected exits. */
  readonly crashes: string[] = [];
  /** Milliseconds from the last start to the first connection. */
  startMilliseconds = 0;
  readonly #processes: DriverProcess[] = [];
  readonly #watch: DriverWatch;
  readonly #watched = new Set<DriverProcess>();
  #current: DriverProcess | undefined;
  /** False until the current process accepts a connection. */
  #serves = false;
  #restarting: Promise<void> | undefined;
  /** Synchronous cleanup for process.exit. */
  readonly #onExit = (): void => {
    for (const driver of this.#processes) driver.signal("SIGKILL");
    removeFolder(this.#folder);
  };

  constructor(
    private readonly command: readonly string[],
    private readonly timeoutMs: number,
    readonly endpointVariable: EndpointVariable,
    private interrupt: AbortSignal = new AbortController().signal,
  ) {
    const longest = path.join(os.tmpdir(), "cosi-conformance-XXXXXX", "other", socketName);
    const parent = Buffer.byteLength(longest) <= maximumSocketPathBytes ? os.tmpdir() : "/tmp";
    this.#folder = fs.mkdtempSync(path.join(parent, "cosi-conformance-"));
    this.socketFolder = this.folder("run");
    this.socket = path.join(this.socketFolder, socketName);
    this.temporaryFolder = this.folder("tmp");
    this.#watch = new DriverWatch(this.#folder);
    process.once("exit", this.#onExit);
  }

  /** True if the endpoint is passed as an argument, so that the variable cannot be tested. */
  get takesEndpointArgument(): boolean {
    return this.command.some((argument) => argument.includes(endpointPlaceholder));
  }

  get current(): DriverProcess {
    if (this.#current === undefined) throw new DriverStartError("the driver was not started");
    return this.#current;
  }

  get hasCrashed(): boolean {
    return this.#current?.end !== undefined;
  }

  /** The values of the driver's environment variables and arguments. */
  get configuration(): string[] {
    return [...Object.values(driverEnvironment({})), ...this.command];
  }

  get output(): string {
    return this.#processes.map(({ stdout, stderr }) => stdout + stderr).join("\n");
  }

  /** Creates an empty private directory. */
  folder(name: string): string {
    const folder = path.join(this.#folder, name);
    fs.mkdirSync(folder, { mode: 0o700 });
    return folder;
  }

  otherSocket(folder: string): string {
    return path.join(this.folder(folder), socketName);
  }

  /** Allows restarts for the cleanup after an interruption. */
  ignoreInterrupt(): void {
    this.interrupt = new AbortController().signal;
  }

  /** Starts the driver and waits until it accepts connections. @throws DriverStartError */
  async start(options: StartOptions = {}): Promise<void> {
    const driver = this.spawn(this.socket, options);
    this.#current = driver;
    await this.#untilServed(driver);
  }

  async #untilServed(driver: DriverProcess): Promise<void> {
    this.#serves = false;
    const end = Date.now() + this.timeoutMs;
    while (!(await isServed(this.socket))) {
      if (driver.end !== undefined) {
        const { code, signal } = driver.end;
        const neverRan = code === null && signal === null;
        const how = neverRan ? describeExit(driver.end) : `terminated with ${describeExit(driver.end)}`;
        const next = neverRan ? ". Use a program on PATH or an absolute path" : "";
        throw new DriverStartError(`it ${how}: ${lastLines(driver.stderr)}${next}`);
      }
      if (Date.now() >= end) {
        throw new DriverStartError(
          `no connection was accepted at ${this.socket} within ${this.timeoutMs / 1000} s`,
        );
      }
      await pause(pollIntervalMs, this.interrupt);
    }
    this.#serves = true;
    this.startMilliseconds = Date.now() - driver.startedAt;
  }

  /** Stops the driver, escalating to SIGKILL. */
  async stop(signal: "SIGTERM" | "SIGKILL"): Promise<void> {
    const driver = this.#current;
    if (driver === undefined) return;
    this.#current = undefined;
    await this.#end(driver, signal);
  }

  async restart(): Promise<void> {
    await this.stop("SIGKILL");
    removeFolder(this.socket);
    await this.start();
  }

  /** After a dropped call, waits briefly to see whether the driver exited. */
  async noticeEnd(): Promise<void> {
    await this.#current?.ended(noticeMilliseconds);
  }

  /** Records a crash and restarts the driver. Concurrent callers share one restart. */
  ensureRunning(): Promise<void> {
    this.#restarting ??= this.#restartIfExited().finally(() => {
      this.#restarting = undefined;
    });
    return this.#restarting;
  }

  async #restartIfExited(): Promise<void> {
    const end = this.#current?.end;
    // A failed start is not a crash.
    if (end !== undefined && this.#serves) this.crashes.push(describeExit(end));
    if (end !== undefined || this.#current === undefined) await this.restart();
    else if (!this.#serves) await this.#untilServed(this.#current);
  }

  /** Starts another process. With `endpoint` undefined, the endpoint variable is unset. */
  spawn(endpoint: string | undefined, { workingDirectory, environment = {} }: StartOptions): DriverProcess {
    const address = endpoint?.startsWith("/") === true ? `unix://${endpoint}` : endpoint;
    const [program = "", ...args] = this.command.map((argument) =>
      argument.replaceAll(endpointPlaceholder, address ?? ""),
    );
    const variables = { TMPDIR: this.temporaryFolder, [this.endpointVariable]: address, ...environment };
    const driver = new DriverProcess({
      command: workingDirectory === undefined ? commandOf(program, args) : absolute(commandOf(program, args)),
      environment: driverEnvironment(variables),
      workingDirectory: workingDirectory ?? process.cwd(),
    });
    this.#processes.push(driver);
    this.#watchOver(driver);
    return driver;
  }

  async dispose(): Promise<void> {
    await this.stop("SIGTERM");
    await Promise.all(this.#processes.map((driver) => this.#end(driver, "SIGKILL")));
    removeFolder(this.#folder);
    process.removeListener("exit", this.#onExit);
    this.#watch.close();
  }

  async #end(driver: DriverProcess, signal: "SIGTERM" | "SIGKILL"): Promise<void> {
    await terminate(driver, signal);
    this.#unwatch(driver);
  }

  #watchOver(driver: DriverProcess): void {
    if (driver.pid === undefined) return;
    this.#watched.add(driver);
    this.#watch.started(driver.pid);
    void driver.whenEnded.then(() => {
      this.#unwatch(driver);
    });
  }

  #unwatch(driver: DriverProcess): void {
    if (driver.pid === undefined || !driver.isGone || !this.#watched.delete(driver)) return;
    this.#watch.ended(driver.pid);
  }
}

function commandOf(program: string, args: readonly string[]): [string, ...string[]] {
  return [...executable(program), ...args];
}

/** Resolves relative paths in a command, including `--flag=path`, for a start in another directory. */
function absolute([program, ...args]: readonly [string, ...string[]]): [string, ...string[]] {
  return [program.includes("/") ? resolvePath(program) : program, ...args.map(resolveArgument)];
}

function resolveArgument(argument: string): string {
  const [flag = "", value = argument] = /^(-[^=]*=)(.+)$/s.exec(argument)?.slice(1) ?? [];
  return flag + resolvePath(value);
}

/** A bare word that happens to name a directory, such as `run`, is not a path. */
function resolvePath(text: string): string {
  if (!fs.existsSync(text)) return text;
  return text.includes("/") || fs.statSync(text).isFile() ? path.resolve(text) : text;
}

async function terminate(driver: DriverProcess, signal: "SIGTERM" | "SIGKILL"): Promise<void> {
  driver.signal(signal);
  if ((await driver.ended(exitTimeoutMs)) === undefined) {
    driver.signal("SIGKILL");
    await driver.ended(exitTimeoutMs);
  }
  // Kill any remaining child processes.
  driver.signal("SIGKILL");
  const end = Date.now() + reapTimeoutMs;
  while (!driver.isGone && Date.now() < end) await sleep(pollIntervalMs);
}

export function isServed(socket: string): Promise<boolean> {
  return new Promise((resolve) => {
    const connection = net.connect(socket);
    connection.once("connect", () => {
      connection.destroy();
      resolve(true);
    });
    connection.once("error", () => {
      resolve(false);
    });
  });
}

const shownLines = 5;

function lastLines(text: string): string {
  const lines = text.split("\n").filter((line) => line.trim() !== "");
  return lines.length === 0 ? "it wrote nothing to stderr" : lines.slice(-shownLines).join(" | ");
}
