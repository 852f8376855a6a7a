import { createRequire } from "node:module";
import type { Command, Terminal } from "./command";
import { exitCodes } from "./exit-codes";
import { InputError } from "./input";
import { printable } from "./printable";
import { InterruptedError } from "./run-pulumi";
import { UsageError } from "./usage-error";

/** Loads and runs one command, and reports its expected errors. @returns the exit code. */
export async function runCommand(name: string, args: readonly string[], terminal: Terminal): Promise<number> {
  const { command } = createRequire(__filename)(`./${name}/command`) as { command: Command };
  try {
    return await command.run(args, terminal);
  } catch (error) {
    if (error instanceof InterruptedError) {
      terminal.err(`pulumi-cosi ${name}: ${error.message}\n`);
      return exitCodes.interrupted;
    }
    if (error instanceof InputError) {
      terminal.err(`pulumi-cosi ${name}: ${printable(error.message)}\n`);
      return exitCodes.cannotRun;
    }
    if (!(error instanceof UsageError)) throw error;
    terminal.err(`pulumi-cosi ${name}: ${error.message}\n`);
    terminal.err(`Run "pulumi-cosi ${name} --help" for usage.\n`);
    return exitCodes.usage;
  }
}
