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

export type PulumiTerminal = Pick<Terminal, "environment" | "folder" | "interrupt" | "askSecret">;

/** The passphrase that the user has typed. Only `pulumi` gets it: drivers inherit this process's own variables. */
const passphrases = new WeakMap<Terminal["environment"], string>();

/**
 * Runs the `pulumi` CLI in the working directory. Messages omit the arguments, which may contain secrets.
 * If the stack needs a passphrase that no variable has, it asks the user, and keeps the answer for later calls.
 *
 * @param ownVariables Set for this command only.
 * @throws InterruptedError
 * @throws InputError if the CLI cannot be started.
 */
export async function runPulumi(
  args: readonly string[],
  terminal: PulumiTerminal,
  ownVariables: Readonly<Record<string, string>> = {},
): Promise<PulumiResult> {
  const { environment, askSecret, interrupt } = terminal;
  for (;;) {
    const typed = passphrases.get(environment);
    const variables = typed === undefined ? environment : { ...environment, PULUMI_CONFIG_PASSPHRASE: typed };
    const result = await runOnce(args, { ...terminal, environment: { ...variables, ...ownVariables } });
    const refusal = typed === undefined ? "passphrase must be set" : "incorrect passphrase";
    if (result.ok || askSecret === undefined || !(result.problem + result.stdout).includes(refusal))
      return result;
    const answer = await askSecret(
      `${typed === undefined ? "" : "Incorrect passphrase. "}Enter your passphrase to unlock config/secrets\n` +
        "    (set PULUMI_CONFIG_PASSPHRASE or PULUMI_CONFIG_PASSPHRASE_FILE to remember): ",
    );
    if (interrupt.aborted) throw new InterruptedError("The question for the passphrase was interrupted");
    if (answer === undefined) return result;
    passphrases.set(environment, answer);
  }
}

async function runOnce(
  args: readonly string[],
  { environment, folder, interrupt }: PulumiTerminal,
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
