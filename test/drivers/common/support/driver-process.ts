import { type ChildProcess, spawn } from "node:child_process";
import { readdirSync, statSync } from "node:fs";
import { join, resolve } from "node:path";
import { runMarker } from "../../../../tools/setup/leaked-processes";

const ROOT = resolve(__dirname, "../../../..");

/** The folder of a driver below `drivers/`. */
export type Program = "s3" | "postgres";

/** How a process exited. */
export interface ExitStatus {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

export interface StartOptions {
  /** The complete environment. */
  readonly env: Readonly<Record<string, string>>;
  readonly workFolder: string;
  /** A wrapper command that execs the driver. It receives the driver's command line as its last arguments. */
  readonly through?: readonly [command: string, ...args: string[]];
}

/** Returns a `through` wrapper that sets the umask, which is per process. */
export function withUmask(octal: string): readonly [string, ...string[]] {
  return ["/bin/sh", "-c", `umask ${octal}; exec "$@"`, "sh"];
}

/** Runs the driver as users do, in a separate process with only the given environment and the tests' caches. */
export class DriverProcess {
  readonly pid: number;
  readonly exited: Promise<ExitStatus>;
  readonly #child: ChildProcess;
  #stderr = "";
  #stdout = "";

  /** Starts the program as it is shipped. */
  constructor(program: Program, { env, workFolder, through = ["/usr/bin/env"] }: StartOptions) {
    assertBuilt(program);
    assertBuilt("common");
    const [command, ...args] = through;
    this.#child = spawn(
      command,
      [...args, process.execPath, join(ROOT, "dist/drivers", program, "main.js")],
      {
        cwd: workFolder,
        env: {
          ...runMarker,
          NODE_COMPILE_CACHE: process.env["NODE_COMPILE_CACHE"],
          NODE_OPTIONS: process.env["NODE_OPTIONS"],
          ...env,
          AWS_EC2_METADATA_DISABLED: "true",
        },
        stdio: ["ignore", "pipe", "pipe"],
      },
    );
    this.#child.stdout?.on("data", (data: Buffer) => (this.#stdout += data.toString()));
    this.#child.stderr?.on("data", (data: Buffer) => (this.#stderr += data.toString()));
    this.pid = this.#child.pid ?? 0;
    this.exited = new Promise((resolve) => {
      // "close" comes after "exit", once both streams are read to their end.
      this.#child.once("close", (code, signal) => {
        resolve({ code, signal });
      });
    });
  }

  get stderr(): string {
    return this.#stderr;
  }

  get stdout(): string {
    return this.#stdout;
  }

  /** Sends a signal and waits for the process to exit. */
  async stop(signal: NodeJS.Signals = "SIGTERM"): Promise<ExitStatus> {
    this.#child.kill(signal);
    return this.exited;
  }

  signal(signal: NodeJS.Signals): void {
    this.#child.kill(signal);
  }
}

/**
 * Waits for a driver to respond.
 * @param answer - resolves once it does.
 * @throws Error with the driver's output if it exits first.
 */
export async function untilResponds(driver: DriverProcess, answer: Promise<unknown>): Promise<void> {
  const early = driver.exited.then(({ code, signal }) => {
    throw new Error(`the driver ended (${String(code ?? signal)}): ${driver.stderr}`);
  });
  early.catch(() => undefined);
  answer.catch(() => undefined);
  await Promise.race([answer, early]);
}

/** Fails if the build is older than its sources, to avoid testing stale code. */
function assertBuilt(part: Program | "common"): void {
  const sources = join(ROOT, "drivers", part);
  const builtAt = modified(join(ROOT, ".setup", "build.stamp"));
  for (const file of readdirSync(sources, { recursive: true, encoding: "utf8" })) {
    if (file.endsWith(".ts") && !(builtAt >= modified(join(sources, file)))) {
      throw new Error(
        `drivers/${part}/${file} is newer than what was built of it: run "npm run build" first`,
      );
    }
  }
}

/** Returns a file's modification time, or NaN if it does not exist. */
function modified(file: string): number {
  return statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? Number.NaN;
}
