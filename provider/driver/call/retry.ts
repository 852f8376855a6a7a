import { recoveryOf } from "./codes";

/** Limit for attempts that fail with an unspecific code. */
const maximumUnspecificErrors = 3;
/** In milliseconds. */
const maximumDelay = 5_000;
const jitter = 0.2;

/** Exponential backoff for retry `n` (from 1), capped at 5 s, with ±20 % jitter. */
export function pauseBeforeRetry(n: number, first: number, random: () => number = Math.random): number {
  const pause = Math.min(first * 2 ** (n - 1), maximumDelay);
  return pause * (1 + jitter * (2 * random() - 1));
}

/** Applies the attempt limit to the status codes of one call. */
export class AttemptCodes {
  #unspecificErrors = 0;

  /**
   * Records a code and returns whether it permits a retry. Only unspecific codes count toward the limit, because a
   * starting or busy driver can return the others any number of times (GRPC-079).
   */
  allowAfter(code: number): boolean {
    const recovery = recoveryOf(code);
    if (recovery !== "three-attempts") return recovery === "retry";
    this.#unspecificErrors += 1;
    return this.#unspecificErrors < maximumUnspecificErrors;
  }
}
