import { spawn } from "node:child_process";
import { text } from "node:stream/consumers";
import { errorText } from "../provider/util/error-text";
import type { Terminal } from "./command";
import { InputError } from "./input";

/** Number of stderr lines shown for a failed command. */
const shownLines = 20;

export type PulumiResult =
  | { readonly ok: true; readonly stdout: string }
  /** `problem` has the exit code and the end of stderr. */
  | { readonly ok: false; readonly stdout: string; readonly problem: string };

/**
 * Runs the `pulumi` CLI in the working directory. Messages omit the arguments, which may contain secrets.
 *
 * @throws InterruptedError
 * @throws InputError if the CLI cannot be started.
 */
export async function runPulumi(
  args: readonly string[],
  { environment, folder, interrupt }: Pick<Terminal, "environment" | "folder" | "interrupt">,
): Promise<PulumiResult> {
  const command = args
    .slice(0, 2)
    .filter((arg) => !arg.startsWith("-"))
    .join(" ");
  const all = [...args.slice(0, 2), "--non-interactive", ...args.slice(2)];
  const cli = spawn("pulumi", all, {
    stdio: ["ignore", "pipe", "pipe"],
    cwd: folder,
    env: { ...environment },
    signal: interrupt,
  });
  const code = new Promise<number | null>((resolve, reject) => {
    cli.once("error", (error) => {
      if (interrupt.aborted) reject(new InterruptedError(`pulumi ${command} was interrupted`));
      reject(
        new InputError(`Cannot run pulumi: ${errorText(error)}. Install it, or pass its output as a file.`),
      );
    });
    cli.once("close", resolve);
  });
  const [stdout, stderr, exitCode] = await Promise.all([text(cli.stdout), text(cli.stderr), code]);
  if (interrupt.aborted) throw new InterruptedError(`pulumi ${command} was interrupted`);
  if (exitCode === 0) return { ok: true, stdout };
  const lines = stderr.trim().split("\n").slice(-shownLines).join("\n");
  return {
    ok: false,
    stdout,
    problem: `pulumi ${command} exited with ${exitCode ?? "a signal"}${lines === "" ? "." : `:\n${lines}`}`,
  };
}

/** The user interrupted the command. */
export class InterruptedError extends Error {}
