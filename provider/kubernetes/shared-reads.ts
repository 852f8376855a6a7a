/** The read in flight and the one queued behind it. */
interface Reads<T> {
  readonly current: Promise<T>;
  next: Promise<T> | undefined;
}

/**
 * Coalesces concurrent reads of a key. Callers that arrive during a read share the next one, so nobody gets data
 * from before their call.
 */
export class SharedReads<T> {
  readonly #inFlight = new Map<string, Reads<T>>();

  /** Callers that share a read also share its error. */
  get(key: string, read: () => Promise<T>): Promise<T> {
    const reads = this.#inFlight.get(key);
    if (reads === undefined) return this.#start(key, read);
    const start = (): Promise<T> => this.#start(key, read);
    reads.next ??= reads.current.then(start, start);
    return reads.next;
  }

  #start(key: string, read: () => Promise<T>): Promise<T> {
    const reads: Reads<T> = { current: read(), next: undefined };
    this.#inFlight.set(key, reads);
    const end = (): void => {
      // A queued read replaces the entry itself.
      if (this.#inFlight.get(key) === reads && reads.next === undefined) this.#inFlight.delete(key);
    };
    reads.current.then(end, end);
    return reads.current;
  }
}
