/**
 * Lets concurrent callers share the reads of a key. A caller shares only a read that begins after its call. An earlier
 * read could miss a new Pod, and the caller would then revoke that Pod's key.
 */
export class SharedReads<T> {
  /** The last read that has begun, until it ends. No further caller may get it. */
  readonly #running = new Map<string, Promise<unknown>>();
  /** The read that has yet to begin. */
  readonly #queued = new Map<string, Promise<T>>();

  /** @param gather Delays the next read of a key, so that more callers share it. Returns `undefined` for no delay. */
  constructor(private readonly gather: (key: string) => Promise<void> | undefined) {}

  /** Callers that share a read also share its error. */
  get(key: string, read: () => Promise<T>): Promise<T> {
    const queued = this.#queued.get(key);
    if (queued !== undefined) return queued;
    const turn = this.#running.get(key)?.then(() => this.gather(key)) ?? this.gather(key);
    if (turn === undefined) return this.#begin(key, read);
    const next = turn.then(() => {
      this.#queued.delete(key);
      return this.#begin(key, read);
    });
    this.#queued.set(key, next);
    return next;
  }

  #begin(key: string, read: () => Promise<T>): Promise<T> {
    const result = read();
    const end = () => this.#running.delete(key);
    this.#running.set(key, result.then(end, end));
    return result;
  }
}
