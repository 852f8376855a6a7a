import { setTimeout as wait } from "node:timers/promises";

/** A check could not reach a verdict. For a MUST, the run is incomplete unless `byChoice` is set. */
export class InconclusiveError extends Error {
  override readonly name = "InconclusiveError";

  constructor(
    message: string,
    /** The cause is an optional feature or a flag that was not passed. */
    readonly byChoice = false,
  ) {
    super(message);
  }
}

/** Sleeps. @throws InconclusiveError as soon as the run is interrupted. */
export async function pause(milliseconds: number, interrupt: AbortSignal): Promise<void> {
  try {
    await wait(milliseconds, undefined, { signal: interrupt });
  } catch {
    throw new InconclusiveError("the run was interrupted");
  }
}
