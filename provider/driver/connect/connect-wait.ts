import { Progress, wholeSeconds } from "../progress";
import { sleep } from "../call/retry";
import type { Logger } from "../../util/logger";

/** In milliseconds. */
const pollInterval = 100;

/** The shared deadline for finding a driver, connecting and identifying it. */
export class ConnectWait {
  readonly #started = Date.now();
  readonly #progress: Progress;

  constructor(
    log: Logger,
    readonly seconds: number,
  ) {
    this.#progress = new Progress(log);
  }

  /** Remaining milliseconds. */
  get left(): number {
    return Math.max(this.#started + this.seconds * 1000 - Date.now(), 0);
  }

  /** Sleeps until the next poll and periodically reports progress. */
  async pause(what: string, milliseconds = pollInterval): Promise<void> {
    const elapsed = Date.now() - this.#started;
    this.#progress.report(elapsed, `waiting for ${what} … ${wholeSeconds(elapsed)}`);
    await sleep(milliseconds);
  }
}
