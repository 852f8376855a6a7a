import { mock } from "node:test";

/**
 * Lets a test expire API request deadlines explicitly, so that it neither waits for a hung server nor depends
 * on machine speed.
 */
export class RequestDeadlines {
  readonly #open = new Set<AbortController>();
  readonly #mocked = mock.method(AbortSignal, "timeout", () => {
    const controller = new AbortController();
    this.#open.add(controller);
    return controller.signal;
  });

  /** Expires all in-flight requests. */
  expire(): void {
    for (const controller of this.#open) controller.abort(new DOMException("too late", "TimeoutError"));
    this.#open.clear();
  }

  /** Restores real timeouts. */
  restore(): void {
    this.#mocked.mock.restore();
  }
}
