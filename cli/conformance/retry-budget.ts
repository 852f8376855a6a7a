import { pauseBeforeRetry } from "../../provider/driver/call/retry";
import { isTransient, type Exchange } from "./exchange";

/** Initial backoff, in milliseconds. */
export const firstPause = 200;
/** Delay before the single retry that remains once the budget is spent. */
const onlyPause = 1_000;
/** The run's budget for unsuccessful retries, as a multiple of the call timeout. */
const budgetInTimeouts = 2;

/**
 * Retries transient errors for up to the call timeout. Some drivers return a transient code for every error, so once
 * the run's budget is spent, each call is retried only once.
 */
export class RetryBudget {
  #left: number;
  /** Waiting before this time has already been charged. */
  #counted = 0;

  constructor(
    private readonly timeoutMs: number,
    private readonly pause: (milliseconds: number) => Promise<void>,
    private readonly now: () => number = Date.now,
  ) {
    this.#left = budgetInTimeouts * timeoutMs;
  }

  /** @returns the last response. */
  async withRetries<Reply>(call: () => Promise<Exchange<Reply>>): Promise<Exchange<Reply>> {
    const start = this.now();
    const isSpent = this.#left < this.timeoutMs;
    let exchange = await call();
    for (let attempt = 1; isTransient(exchange); attempt++) {
      const milliseconds = isSpent ? onlyPause : pauseBeforeRetry(attempt, firstPause);
      if (isSpent ? attempt > 1 : this.now() - start + milliseconds > this.timeoutMs) {
        this.#spend(start);
        break;
      }
      await this.pause(milliseconds);
      exchange = { ...(await call()), repeated: true };
    }
    return exchange;
  }

  /** Concurrent waits are charged once. */
  #spend(start: number): void {
    const end = this.now();
    this.#left -= end - Math.max(start, this.#counted);
    this.#counted = end;
  }
}
