import { setTimeout as sleep } from "node:timers/promises";
import type { ErrorKind } from "../../common/driver-error";
import { kindOf } from "./store-error";

/** How long a write counts as recent. IAM usually propagates changes within seconds. */
const FRESH_MS = 60_000;

/** How long a request is retried. Revoking an externally deleted resource also takes this long. */
const MAX_WAIT_MS = 5_000;

const FIRST_PAUSE_MS = 100;
const LONGEST_PAUSE_MS = 1_000;

/** The last known state of a resource and its time. */
interface Known {
  readonly since: number;
  readonly exists: boolean;
}

/**
 * The users and buckets that this process has written within the last minute. For some seconds after a write, AWS may report
 * them as missing, so such responses are retried.
 */
export class RecentWrites {
  /** By resource; the oldest first. */
  readonly #known = new Map<string, Known>();

  /** @param maxWaitMs - how long a request is retried. */
  constructor(private readonly maxWaitMs = MAX_WAIT_MS) {}

  /** Records that the resource exists, even if the store reports otherwise for a while. */
  note(resource: string): void {
    this.#put(resource, true);
  }

  /** Records that another process may have just created the resource, unless it is known to be deleted. */
  expect(resource: string): void {
    if (this.#recent(resource)?.exists !== false) this.#put(resource, true);
  }

  /** Records that the resource was deleted. */
  forget(resource: string): void {
    if (this.#known.has(resource)) this.#put(resource, false);
  }

  /**
   * Sends a request, and retries possibly stale responses if the resource was written recently.
   *
   * @param stale - the error kind of a stale response.
   * @throws the last error after five seconds.
   */
  async retryStale<T>(
    resource: string,
    request: () => Promise<T>,
    stale: ErrorKind = "not-found",
  ): Promise<T> {
    const bound = performance.now() + this.maxWaitMs;
    for (let pause = FIRST_PAUSE_MS; ; pause = Math.min(2 * pause, LONGEST_PAUSE_MS)) {
      try {
        return await request();
      } catch (error) {
        const late = performance.now() + pause > bound;
        if (kindOf(error) !== stale || late || !this.#isFresh(resource)) throw error;
      }
      await sleep(pause);
    }
  }

  #isFresh(resource: string): boolean {
    return this.#recent(resource)?.exists === true;
  }

  #recent(resource: string): Known | undefined {
    const known = this.#known.get(resource);
    return known !== undefined && performance.now() - known.since < FRESH_MS ? known : undefined;
  }

  #put(resource: string, exists: boolean): void {
    this.#known.delete(resource);
    this.#known.set(resource, { since: performance.now(), exists });
    for (const other of this.#known.keys()) {
      if (this.#recent(other) !== undefined) break;
      this.#known.delete(other);
    }
  }
}
