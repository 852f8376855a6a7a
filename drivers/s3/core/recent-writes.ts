import { setTimeout as sleep } from "node:timers/promises";
import type { ErrorKind } from "../../common/driver-error";
import { kindOf } from "./store-error";

/** How long a resource is fresh. IAM shows everywhere within seconds, as a rule, what was made. */
const FRESH_MS = 60_000;

/** How long a request is repeated; the revoke of a resource that somebody has removed takes as long. */
const PATIENCE_MS = 5_000;

const FIRST_PAUSE_MS = 100;
const LONGEST_PAUSE_MS = 1_000;

/** What is known of a resource, and since when. */
interface Known {
  readonly since: number;
  readonly isThere: boolean;
}

/**
 * The users and buckets that this process has written within the last minute. For some seconds after a write, AWS may report
 * them as missing, so such responses are retried.
 */
export class RecentWrites {
  /** By resource; the oldest first. */
  readonly #known = new Map<string, Known>();

  /** @param patienceMs - how long a request is repeated, in milliseconds. */
  constructor(private readonly patienceMs = PATIENCE_MS) {}

  /** Notes that the resource is there, whatever the store says in the next seconds. */
  note(resource: string): void {
    this.#put(resource, true);
  }

  /**
   * Notes that the resource may be there, made a moment ago by another process, such as the driver of an earlier run. One that this
   * process knows to be gone is not.
   */
  expect(resource: string): void {
    if (this.#recent(resource)?.isThere !== false) this.#put(resource, true);
  }

  /** Notes that a resource that was noted has gone. */
  forget(resource: string): void {
    if (this.#known.has(resource)) this.#put(resource, false);
  }

  /**
   * Sends a request about a resource, again and again as long as the resource is fresh and the answer may be one of before.
   *
   * @param stale - the kind of such an answer.
   * @throws the last answer, after five seconds.
   */
  async patiently<T>(
    resource: string,
    request: () => Promise<T>,
    stale: ErrorKind = "not-found",
  ): Promise<T> {
    const bound = performance.now() + this.patienceMs;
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
    return this.#recent(resource)?.isThere === true;
  }

  #recent(resource: string): Known | undefined {
    const known = this.#known.get(resource);
    return known !== undefined && performance.now() - known.since < FRESH_MS ? known : undefined;
  }

  #put(resource: string, isThere: boolean): void {
    this.#known.delete(resource);
    this.#known.set(resource, { since: performance.now(), isThere });
    for (const other of this.#known.keys()) {
      if (this.#recent(other) !== undefined) break;
      this.#known.delete(other);
    }
  }
}
