/** Options for each part of the soak test. */
export interface SoakOptions {
  /** The same seed tries the same cases. */
  readonly seed: number;
  /** The number of kill points. */
  readonly points: number;
  /** API models whose commands are killed, by name; they share the points. */
  readonly models: readonly string[];
  /** Explicit kill points of the first model, named as in a report. Overrides `points`. */
  readonly only: readonly string[];
  /** Explicit test files whose matrices run. Overrides `models`. */
  readonly matrices: readonly string[];
  /** Only the tests of these files whose full title contains this text. */
  readonly title: string | undefined;
  /** The number of malformed replies. */
  readonly replies: number;
  /** The duration of the generated sequences. */
  readonly minutes: number;
  /** What runs the commands of a sequence: the Pulumi CLI, or a faster fake of its engine. */
  readonly engine: "cli" | "simulated";
  /** The number of short sequences that run on fake stores in memory. */
  readonly searches: number;
  /** The number of long ones. */
  readonly longSearches: number;
  /** The number of processes that share them. */
  readonly jobs: number;
  /** The given sequence runs on fake stores, and the search replays nothing on real ones. */
  readonly inMemory: boolean;
  /** An explicit sequence from a report. Overrides `minutes`. */
  readonly sequence: string | undefined;
  /** Logs a progress line. */
  readonly log: (line: string) => void;
}
