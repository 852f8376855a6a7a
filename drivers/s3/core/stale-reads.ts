import { setTimeout as sleep } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { DriverError } from "../../common/driver-error";
import type { Backend } from "./backend";
import type { Tags } from "./tags";

/** The pauses before each read that waits for a write. Two such waits fit into the callers' one-minute deadline. */
export const UNTIL_VISIBLE_MS = [0, 100, 400, 1500, 3000, 5000, 5000, 5000, 5000];

/** The pauses before each read that gives another node of the store the chance to disagree. */
export const SECOND_OPINION_MS = [5, 10, 20, 40, 80, 160];

/** How long a store may return an earlier value. */
const STALE_MS = 120_000;

/** Reads after each pause until a value is accepted. Returns the last value that it read. */
export async function readUntil<T>(
  pauses: readonly number[],
  read: () => Promise<T>,
  accept: (value: T) => boolean,
): Promise<T> {
  for (let index = 0; ; index++) {
    if (pauses[index]) await sleep(pauses[index]);
    const value = await read();
    if (accept(value) || index + 1 >= pauses.length) return value;
  }
}

/**
 * Reads a bucket's record several more times before it is merged into a write or permits a delete (DATA-017). Another
 * process may have just changed it, and an eventually consistent store then alternates between the two records.
 *
 * @param isSuspect - also asks a store that is usually consistent.
 * @throws DriverError `unavailable` if the reads differ.
 */
export async function requireSettled(
  { buckets, isEventuallyConsistent }: Backend,
  name: string,
  record: Tags,
  isSuspect = false,
): Promise<void> {
  if (isEventuallyConsistent !== true && !isSuspect) return;
  const differs = (other: Tags | undefined) => !isDeepStrictEqual(other, record);
  if (differs(await readUntil(SECOND_OPINION_MS, () => buckets.recordOf(name), differs)))
    throw new DriverError("unavailable", "the store still returns different tags for the bucket", {
      advice: "try again",
    });
}

/** A map whose entries expire, by default when the store can no longer be behind them. */
export class RecentValues<Value> {
  /** The oldest first. */
  readonly #entries = new Map<string, { readonly since: number; readonly value: Value }>();

  constructor(private readonly lifetimeMs = STALE_MS) {}

  get(key: string): Value | undefined {
    const entry = this.#entries.get(key);
    return entry !== undefined && performance.now() - entry.since < this.lifetimeMs ? entry.value : undefined;
  }

  set(key: string, value: Value): void {
    this.#entries.delete(key);
    this.#entries.set(key, { since: performance.now(), value });
    for (const other of this.#entries.keys()) {
      if (this.get(other) !== undefined) break;
      this.#entries.delete(other);
    }
  }

  delete(key: string): void {
    this.#entries.delete(key);
  }
}
