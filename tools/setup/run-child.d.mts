/** How {@link runChild} starts a process. */
export interface ChildOptions {
  /** @default the working directory of this process */
  readonly cwd?: string;
  /** The whole environment. @default that of this process */
  readonly env?: Readonly<Record<string, string | undefined>>;
  /** A file that receives stdout and stderr. @default both are inherited */
  readonly log?: string;
  /**
   * The child is a Node program that stops its own children (see shutdown.mjs). Only the child is signalled, and an
   * IPC channel lets it detect that this process has exited.
   * @default false: the child's whole process group is signalled
   */
  readonly ownsChildren?: boolean;
  /** How long the child may take to exit after a signal. @default 25000 */
  readonly killAfterMs?: number;
  /** Called with the pid as soon as the process runs. */
  readonly onStart?: (pid: number) => void;
  /** Called with what a child that `ownsChildren` sends over its channel. */
  readonly onMessage?: (message: unknown) => void;
}

/** How a process exited. One of the two fields is `null`. */
export interface ChildEnd {
  readonly code: number | null;
  readonly signal: string | null;
}

/**
 * Runs a program until it exits. If this process is signalled meanwhile, the child gets the same signal, then
 * SIGKILL after a timeout. The promise then stays pending, so that no later step starts.
 *
 * @throws Error when the program cannot be started.
 */
export function runChild(command: string, args: readonly string[], options?: ChildOptions): Promise<ChildEnd>;

/** The last lines of a log, for an error message; a note when there is none. */
export function lastLines(log: string, count?: number): Promise<string>;
