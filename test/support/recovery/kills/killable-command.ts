import { spawn } from "node:child_process";
import { openLedger } from "../../../../tools/local/process-ledger";
import type { FoundProcess, OwnTemporaryFolder } from "../../programs/leftovers";
import type { Stack } from "../../stack";

/** The CLI or the dynamic provider host. */
export type Part = "cli" | "host";

/** A CLI command that a test can kill. The stack's next command searches its output for secrets. */
export class KillableCommand {
  /** Resolves when the CLI exits for any reason. */
  readonly ended: Promise<{ code: number | null; text: string }>;
  /** What the command has printed so far. */
  readonly output: () => string;
  readonly #cli: number;

  /**
   * @param temporary The stack's TMPDIR, which identifies the command's processes.
   * @param ownVariables Environment variables for this command only.
   */
  constructor(
    stack: Stack,
    args: readonly string[],
    private readonly temporary: OwnTemporaryFolder,
    ownVariables: Readonly<Record<string, string>> = {},
  ) {
    const { environment, variables, folder } = stack;
    const cli = spawn(environment.pulumi, ["--non-interactive", ...args], {
      cwd: folder,
      env: { ...environment.env, ...variables, ...ownVariables },
      // Use a separate process group, as an interactive shell does.
      detached: true,
    });
    this.#cli = cli.pid ?? 0;
    // If the test is killed, the CLI survives it. The next run cleans it up.
    void openLedger().then((ledger) => {
      ledger.recordProcess("pulumi", this.#cli);
    });
    let text = "";
    this.output = () => text;
    stack.watchOutput(args, this.output);
    for (const stream of [cli.stdout, cli.stderr]) {
      stream.on("data", (data: Buffer) => (text += data.toString()));
    }
    this.ended = new Promise((resolve) => {
      // Not "close": children that outlive the CLI keep its streams open.
      cli.once("exit", (code) => {
        resolve({ code, text });
      });
    });
  }

  /** Kills only the given process. */
  kill(part: Part): void {
    if (part === "cli") send(this.#cli, "SIGKILL");
    else for (const { pid } of this.temporary.processes().filter(isHost)) send(pid, "SIGKILL");
  }

  /**
   * Kills all of the command's processes at once, so that none can react to another's exit.
   *
   * @param spare Selects processes to leave running. None by default.
   */
  killAll(spare: (found: FoundProcess) => boolean = () => false): void {
    const found = this.temporary.processes().filter((one) => !spare(one));
    const pids = [this.#cli, ...found.map(({ pid }) => pid)];
    for (const signal of ["SIGSTOP", "SIGKILL"] as const) for (const pid of pids) send(pid, signal);
  }

  /** Simulates Ctrl-C, which signals the whole foreground process group. */
  interrupt(): void {
    send(-this.#cli, "SIGINT");
  }

  /**
   * Waits for an orphaned provider host to exit.
   *
   * @throws Error after a minute.
   */
  async hostEnded(): Promise<void> {
    const deadline = Date.now() + 60_000;
    while (this.temporary.processes().some(isHost)) {
      if (Date.now() > deadline) throw new Error("the host outlives its engine");
      await new Promise((resolve) => setTimeout(resolve, 100));
    }
  }
}

/** The node process that Pulumi's shell script starts for dynamic providers. */
function isHost({ command }: { command: string }): boolean {
  return command.includes("dynamic-provider");
}

/** @param pid A process ID, or a negated process group ID. */
function send(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch {
    // The process has already exited.
  }
}
