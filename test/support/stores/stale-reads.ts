/** The bucket configuration that Amazon S3 documents as eventually consistent. */
const DOCUMENT =
  /^(tagging|lifecycle|policy|versioning|cors|website|notification|encryption|object-lock|publicAccessBlock)$/;

/** The S3 subresource of a request for a bucket's configuration. */
export function documentOf(url: string): string | undefined {
  return [...new URL(url, "http://store").searchParams.keys()].find((key) => DOCUMENT.test(key));
}

/** Returns numbers from 0 to 1 that depend only on the seed. */
export function seededRandom(seed: number): () => number {
  let state = seed;
  return () => (state = (Math.imul(state, 1664525) + 1013904223) >>> 0) / 2 ** 32;
}

interface Document<Response> {
  current?: Response;
  /** From before the last write, and from before the last update, which may have several writes. */
  earlier?: Response | undefined;
  beforeUpdate?: Response | undefined;
  readsSinceWrite?: number;
  pending: boolean[];
}

/**
 * A fake of eventual consistency in front of a store. After a write, some reads of that document return a response from
 * before it. Delays are counted in reads, so that a test does not depend on the machine's speed.
 */
export class StaleReads<Response> {
  /** Chooses, for each read after a write, whether it is stale. */
  pattern: () => readonly boolean[] = () => [];
  /** The number of stale responses so far. */
  count = 0;
  readonly #documents = new Map<string, Document<Response>>();

  /** Each write is followed by `reads` reads, of which half are stale. */
  randomize(seed: number, reads: number): void {
    const random = seededRandom(seed);
    this.pattern = () => Array.from({ length: reads }, () => random() < 0.5);
  }

  /** Lets the store catch up. */
  settle(): void {
    for (const document of this.#documents.values()) document.pending = [];
  }

  /** Makes the next reads return the value from before the last update. @param documents - matches `bucket subresource`. */
  serveStale(documents: RegExp, pending: readonly boolean[]): void {
    for (const [key, document] of this.#documents)
      if (documents.test(key))
        Object.assign(document, { earlier: document.beforeUpdate, pending: [...pending] });
  }

  async answer(
    bucket: string,
    method: string,
    url: string,
    forward: () => Promise<Response>,
  ): Promise<Response> {
    const name = documentOf(url);
    if (name === undefined) return forward();
    const document = this.#documents.get(`${bucket} ${name}`) ?? { pending: [] };
    this.#documents.set(`${bucket} ${name}`, document);
    if (method !== "GET") {
      // Within an update, only the read-back lies between two writes.
      if (document.readsSinceWrite !== 1) document.beforeUpdate = document.current;
      Object.assign(document, {
        earlier: document.current,
        readsSinceWrite: 0,
        pending: [...this.pattern()],
      });
      return forward();
    }
    document.readsSinceWrite = (document.readsSinceWrite ?? 1) + 1;
    const response = (document.current = await forward());
    if (document.pending.shift() !== true || document.earlier === undefined) return response;
    this.count++;
    return document.earlier;
  }
}
