import type { Problem, Verdict } from "./check";
import type { Exchange } from "./exchange";
import { verdict } from "./expectations";
import { InconclusiveError } from "./inconclusive";

const reason = "requests with an empty or malformed id can damage other data and need --disposable-store";

/** A request was not sent, because a faulty driver could apply it to data that this run did not create. */
export class UnsafeProbeError extends InconclusiveError {
  constructor() {
    super(reason, true);
  }
}

/** Runs the requests of a check and continues past those that are unsafe to send. */
export class Probes {
  #skipped = false;

  async send(call: () => Promise<Exchange>): Promise<Exchange | undefined> {
    try {
      return await call();
    } catch (error) {
      if (!(error instanceof UnsafeProbeError)) throw error;
      this.#skipped = true;
      return undefined;
    }
  }

  /** A check with skipped requests can fail, but cannot pass. */
  verdict(problems: readonly (Problem | undefined)[], note?: string): Verdict {
    const result = verdict(problems, note);
    return this.#skipped && result.is === "met" ? { is: "skipped", reason } : result;
  }
}
