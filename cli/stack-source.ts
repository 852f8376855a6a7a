import type { parseArgs, ParseArgsOptionsConfig } from "node:util";
import type { Terminal } from "./command";
import { stackArguments } from "./exported-state";
import { maxStackMiB, readFileText } from "./input";
import { UsageError, parseFlags } from "./usage-error";

/** Where `review` and `graph` get their state or preview. */
export interface StackSource {
  /** A path, `-` for standard input, or `undefined` to run `pulumi`. */
  readonly file: string | undefined;
  readonly pulumiArgs: readonly string[];
}

/** Parses `[--stack <name>] [options] [file | - | -- <pulumi arguments>]`. @throws UsageError */
export function parseStackArguments<const Options extends ParseArgsOptionsConfig>(
  args: readonly string[],
  options: Options,
): {
  values: ReturnType<typeof parseArgs<{ options: Options; allowPositionals: true }>>["values"];
  source: StackSource;
} {
  const separator = args.includes("--") ? args.indexOf("--") : args.length;
  const all: Options = { ...options, stack: { type: "string", short: "s" } };
  const parsed = parseFlags({ args: args.slice(0, separator), options: all, allowPositionals: true });
  const { stack } = parsed.values as { stack?: string };
  const [file, extra] = parsed.positionals;
  if (extra !== undefined)
    throw new UsageError(`Unexpected argument ${JSON.stringify(extra)}. Pass one file.`);
  if (file !== undefined && separator < args.length) {
    throw new UsageError("Pass either a file or arguments for pulumi after --.");
  }
  if (file !== undefined && stack !== undefined) throw new UsageError("Pass either --stack or a file.");
  const pulumiArgs = args.slice(separator + 1);
  if (stack !== undefined && pulumiArgs.some((arg) => /^(-s|--stack(=|$))/.test(arg)))
    throw new UsageError("Pass --stack only once.");
  return { values: parsed.values, source: { file, pulumiArgs: [...stackArguments(stack), ...pulumiArgs] } };
}

/** Returns the source's text, and its name for messages. @param run Runs `pulumi` if there is no file. */
export async function readStackSource(
  { file, pulumiArgs }: StackSource,
  terminal: Terminal,
  run: (args: readonly string[], terminal: Terminal) => Promise<string>,
): Promise<[text: string, name: string]> {
  if (file === undefined) return [await run(pulumiArgs, terminal), "the output of pulumi"];
  if (file !== "-") return [await readFileText(file, maxStackMiB), file];
  if (terminal.input === undefined) throw new UsageError('Nothing is piped in. Omit "-" to run pulumi.');
  return [await terminal.input(maxStackMiB), "the input"];
}
