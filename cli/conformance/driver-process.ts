import { spawn, type ChildProcess } from "node:child_process";
import { pTimeout } from "../../gen/libraries";
import { signalGroup } from "../../provider/util/process-group";

export interface ExitStatus {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

export interface DriverStart {
  readonly command: readonly [string, ...string[]];
  /** Replaces the inherited environment. */
  readonly environment: Readonly<Record<string, string>>;
  readonly workingDirectory: string;
}

/** Number of trailing characters kept per stream. */
const keptOutput = 16 * 1024 * 1024;

/** A driver process in its own process group, out of reach of the terminal's Ctrl-C. */
export class DriverProcess {
  readonly startedAt = Date.now();
  readonly #child: ChildProcess;
  readonly #ended: Promise<ExitStatus>;
  #end: ExitStatus | undefined;
  #isGone = false;
  #stdout = "";
  #stderr = "";

  constructor({ command: [program, ...args], environment, workingDirectory }: DriverStart) {
    // Umask 000 exposes the socket mode that the driver itself sets. The directory is private.
    const umask = process.umask(0);
    try {
      this.#child = spawn(program, args, {
        cwd: workingDirectory,
        env: environment,
        stdio: ["ignore", "pipe", "pipe"],
        detached: true,
      });
    } finally {
      process.umask(umask);
    }
    this.#child.stdout?.on("data", (chunk: Buffer) => {
      this.#stdout = (this.#stdout + chunk.toString()).slice(-keptOutput);
    });
    this.#child.stderr?.on("data", (chunk: Buffer) => {
      this.#stderr = (this.#stderr + chunk.toString()).slice(-keptOutput);
    });
    this.#ended = new Promise((resolve) => {
      const settle = (end: ExitStatus): void => {
        this.#end ??= end;
        resolve(this.#end);
      };
      this.#child.once("error", (error) => {
        this.#stderr += error.message;
        settle({ code: null, signal: null });
      });
      this.#child.once("exit", (code, signal) => {
        settle({ code, signal });
      });
    });
  }

  get pid(): number | undefined {
    return this.#child.pid;
  }

  /** Resolves on exit or on a failure to spawn. */
  get whenEnded(): Promise<ExitStatus> {
    return this.#ended;
  }

  /** `undefined` while it runs. */
  get end(): ExitStatus | undefined {
    return this.#end;
  }

  get stdout(): string {
    return this.#stdout;
  }

  get stderr(): string {
    return this.#stderr;
  }

  /** True once the whole process group has exited. Its ID may then be reused. */
  get isGone(): boolean {
    this.#isGone ||= this.#end !== undefined && !signalGroup(this.pid, 0);
    return this.#isGone;
  }

  /** Signals the whole process group. */
  signal(signal: NodeJS.Signals): void {
    if (!this.isGone) signalGroup(this.pid, signal);
  }

  /** Waits for the exit. @returns `undefined` on timeout. */
  ended(timeoutMs: number): Promise<ExitStatus | undefined> {
    return pTimeout(this.#ended, { milliseconds: timeoutMs, fallback: () => undefined });
  }
}

/** For example `exit status 78` or `signal SIGKILL`. */
export function describeExit({ code, signal }: ExitStatus): string {
  if (signal !== null) return `signal ${signal}`;
  return code === null ? "could not be started" : `exit status ${code}`;
}

/** A watchdog process that kills the drivers if this process is killed. They hold the backend's credentials. */
export class DriverWatch {
  readonly #watchdog: ChildProcess;

  /** @param folder Removed by the watchdog too. */
  constructor(folder: string) {
    this.#watchdog = spawn(
      process.execPath,
      [require.resolve("pulumi-cosi/provider/driver/process/watchdog"), folder],
      { stdio: ["pipe", "ignore", "ignore"], detached: true, env: {} },
    );
    this.#watchdog.unref();
    // The run can continue without the watchdog.
    this.#watchdog.on("error", () => undefined);
    this.#watchdog.stdin?.on("error", () => undefined);
  }

  started(pid: number): void {
    this.#watchdog.stdin?.write(`${pid}\n`);
  }

  ended(pid: number): void {
    this.#watchdog.stdin?.write(`-${pid}\n`);
  }

  close(): void {
    this.#watchdog.stdin?.end();
  }
}
