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
  /** The number of malformed replies. */
  readonly replies: number;
  /** The duration of the generated sequences. */
  readonly minutes: number;
  /** What runs the commands of a sequence: the Pulumi CLI, or a faster fake of its engine. */
  readonly engine: "cli" | "simulated";
  /** An explicit sequence from a report. Overrides `minutes`. */
  readonly sequence: string | undefined;
  /** Logs a progress line. */
  readonly log: (line: string) => void;
}
