import { createRequire } from "node:module";
import { packageVersion } from "../provider/util/package-info";
import type { Terminal } from "./command";
import { exitCodes } from "./exit-codes";
import type * as runner from "./run-command";

/** What is known about a command without loading it. */
interface Listing {
  /** Also the name of its folder. */
  readonly name: string;
  /** One line for the list of commands. */
  readonly summary: string;
  /** Printed on Ctrl-C while the command cleans up. @default "Stopping" */
  readonly interrupted?: string;
}

const commands: readonly Listing[] = [
  { name: "conformance", summary: "Check a driver against its specification", interrupted: "Cleaning up" },
  { name: "graph", summary: "Draw a stack's storage resources, their destroy order or their keys" },
  { name: "import-claims", summary: "Generate a program that adopts a cluster's existing claims" },
  {
    name: "inventory",
    summary: "List buckets, databases and their accounts, or adopt buckets",
  },
  {
    name: "repair-provider",
    summary: "Keep the namespaces that a replaced Kubernetes provider would delete",
  },
  { name: "review", summary: "Summarize the data, credential and access changes in a preview" },
  { name: "status", summary: "Show each key's age, next rotation and workloads, and check that it works" },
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
  // Loaded here, so that `--help` and `--version` load no library.
  const { runCommand } = createRequire(__filename)("./run-command") as typeof runner;
  return runCommand(command.name, rest, terminal);
}
