import { isDeepStrictEqual } from "node:util";
import { DriverError } from "../../common/driver-error";
import { RecentValues, SECOND_OPINION_MS, UNTIL_VISIBLE_MS, readUntil } from "../core/stale-reads";
import type { Tags } from "../core/tags";

/** Undefined stands for a bucket that does not exist. */
type State = Tags | undefined;

interface Write {
  readonly written: State;
  readonly earlier: readonly State[];
  /** The store has returned the written tags at least once. */
  isSeen: boolean;
}

/**
 * Recognizes stale reads of the tags that this process has written (DATA-017). It only reads again, and never returns
 * what it remembers, because someone else may have restored the earlier tags or replaced the bucket.
 */
export class TagHistory {
  readonly #reads = new RecentValues<Tags>();
  readonly #writes = new RecentValues<Write>();

  /** @param isEventuallyConsistent - the store is known to be late with whole buckets too. */
  constructor(private readonly isEventuallyConsistent: boolean) {}

  /** Notes new tags, or with undefined that the bucket was deleted. */
  noteWrite(bucket: string, written: State): void {
    const last = this.#writes.get(bucket);
    const read = this.#reads.get(bucket);
    this.forget(bucket);
    if (written === undefined && !this.isEventuallyConsistent) return;
    const earlier = [...(last ? [...last.earlier, last.written] : []), read ?? {}];
    if (read === undefined && this.isEventuallyConsistent) earlier.push(undefined);
    this.#writes.set(bucket, {
      written,
      earlier: earlier.filter((state) => !isDeepStrictEqual(state, written)),
      isSeen: false,
    });
  }

  forget(bucket: string): void {
    this.#reads.delete(bucket);
    this.#writes.delete(bucket);
  }

  /** @throws DriverError `unavailable` if the store has never returned the last write. */
  async read(bucket: string, request: () => Promise<State>): Promise<State> {
    let state = await request();
    const write = this.#writes.get(bucket);
    if (write !== undefined) {
      const isFresh = (read: State) => !write.earlier.some((old) => isDeepStrictEqual(old, read));
      if (!isFresh(state)) {
        // On other stores, a bucket without tags is more likely a new one of the same name.
        const isPending =
          !write.isSeen && (this.isEventuallyConsistent || Object.keys(state ?? {}).length > 0);
        const pauses = isPending
          ? UNTIL_VISIBLE_MS
          : this.isEventuallyConsistent
            ? [0, 100, 400, 1500, 3000]
            : [];
        state = await readUntil([...SECOND_OPINION_MS, ...pauses], request, isFresh);
        if (isPending && !isFresh(state))
          throw new DriverError("unavailable", "the store does not show the bucket's last change yet", {
            advice: "try again",
          });
      }
      write.isSeen = true;
      if (!isFresh(state)) this.forget(bucket);
    }
    if (state === undefined) this.#reads.delete(bucket);
    else this.#reads.set(bucket, state);
    return state;
  }
}
