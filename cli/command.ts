/** A command's connection to the outside world. */
export interface Terminal {
  readonly out: (text: string) => void;
  readonly err: (text: string) => void;
  /** Reads standard input up to a size limit. `undefined` if nothing is piped in. */
  readonly input: ((maxMiB: number) => Promise<string>) | undefined;
  /** True if `err` is a terminal that can show progress. */
  readonly interactive: boolean;
  /** Absent if `out` is a pipe or a file. */
  readonly screen?: Screen | undefined;
  /** Asks for a line without echoing it, and returns `undefined` if the user declines. Absent if nobody can answer. */
  readonly askSecret?: ((question: string) => Promise<string | undefined>) | undefined;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** The working directory. Without one, no command looks for a project. */
  readonly folder?: string;
  /** Aborted on Ctrl-C or a termination signal. */
  readonly interrupt: AbortSignal;
}

/** The terminal that shows the standard output. */
export interface Screen {
  readonly columns: number;
  readonly hasColour: boolean;
}

/** A subcommand of `pulumi-cosi`. `commands.ts` lists it, and `<name>/command.ts` exports it as `command`. */
export interface Command {
  /** @returns the exit code. @throws UsageError */
  run(args: readonly string[], terminal: Terminal): Promise<number>;
}
