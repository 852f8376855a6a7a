import { packageVersion } from "../provider/util/package-info";
import type { Command, Terminal } from "./command";
import { conformance } from "./conformance/command";
import { exitCodes } from "./exit-codes";
import { graphCommand } from "./graph/command";
import { importClaims } from "./import-claims/command";
import { InputError } from "./input";
import { inventoryCommand } from "./inventory/command";
import { printable } from "./printable";
import { repairProvider } from "./repair-provider/command";
import { reviewCommand } from "./review/command";
import { InterruptedError } from "./run-pulumi";
import { statusCommand } from "./status/command";
import { UsageError } from "./usage-error";

const commands: readonly Command[] = [
  conformance,
  graphCommand,
  importClaims,
  inventoryCommand,
  repairProvider,
  reviewCommand,
  statusCommand,
];

function usage(): string {
  const width = Math.max(...commands.map(({ name }) => name.length));
  const list = commands.map(({ name, summary }) => `  ${name.padEnd(width)}  ${summary}`);
  return [
    "Usage: pulumi-cosi <command> [options]",
    "",
    ...list,
    "",
    "pulumi-cosi <command> --help  Show the options of a command",
    "pulumi-cosi --version         Show the version",
    "",
  ].join("\n");
}

/** The message for the first Ctrl-C. */
export function interruptText([name]: readonly string[]): string {
  const command = commands.find((known) => known.name === name);
  return `${command?.interrupted ?? "Stopping"}. Press Ctrl-C again to exit immediately.`;
}

/** Runs a command line. @returns the exit code. */
export async function runCommandLine(args: readonly string[], terminal: Terminal): Promise<number> {
  const [name, ...rest] = args;
  if (name === "--help" || name === "-h") {
    terminal.out(usage());
    return exitCodes.ok;
  }
  if (name === "--version") {
    terminal.out(`${packageVersion()}\n`);
    return exitCodes.ok;
  }
  const command = commands.find((known) => known.name === name);
  if (command === undefined) {
    if (name !== undefined) terminal.err(`pulumi-cosi: Unknown command ${JSON.stringify(name)}\n\n`);
    terminal.err(usage());
    return exitCodes.usage;
  }
  try {
    return await command.run(rest, terminal);
  } catch (error) {
    if (error instanceof InterruptedError) {
      terminal.err(`pulumi-cosi ${command.name}: ${error.message}\n`);
      return exitCodes.interrupted;
    }
    if (error instanceof InputError) {
      terminal.err(`pulumi-cosi ${command.name}: ${printable(error.message)}\n`);
      return exitCodes.cannotRun;
    }
    if (!(error instanceof UsageError)) throw error;
    terminal.err(`pulumi-cosi ${command.name}: ${error.message}\n`);
    terminal.err(`Run "pulumi-cosi ${command.name} --help" for usage.\n`);
    return exitCodes.usage;
  }
}
