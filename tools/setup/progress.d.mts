/** Reports the progress of a step. */
export interface StepReport {
  /** Prints a line immediately. */
  readonly note: (text: string) => void;
  /** Added to the line that closes the step. */
  readonly detail: (text: string) => void;
}

/** Display options of a step. */
export interface StepOptions<T> {
  /** Whether a result is a failure. @default only an exception is */
  readonly failed?: (result: T) => boolean;
  /** The work writes to the terminal itself, so no line is kept open for it meanwhile. @default false */
  readonly writes?: boolean;
}

/**
 * Runs a step and prints one line for it: `✓ title: detail  1.2 s`, or `✗ …` if it failed.
 *
 * @throws what `work` throws.
 */
export function step<T>(
  title: string,
  work: (report: StepReport) => Promise<T>,
  options?: StepOptions<T>,
): Promise<T>;
