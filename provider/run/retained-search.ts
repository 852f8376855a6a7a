import type { ReleasedBucket } from "../../gen/extension.v1/pulumicosi/extension/v1/extension";
import type { extensionClient } from "../contracts/extension/client";

/** Finds the retained buckets of one store. It lists the store once, and reads a record at most once for each prefix. */
export class RetainedSearch {
  #ids: Promise<readonly string[]> | undefined;
  readonly #byPrefix = new Map<string, Promise<readonly ReleasedBucket[]>>();

  constructor(private readonly client: ReturnType<typeof extensionClient>) {}

  /**
   * The retained buckets whose name differs from a generated name only in its hash or UID.
   *
   * @param prefix The part of the name before the hash or UID.
   */
  namedLike(name: string, prefix: string): Promise<readonly ReleasedBucket[]> {
    const key = `${prefix} ${name.length}`;
    const found = this.#byPrefix.get(key) ?? this.#read(name, prefix);
    this.#byPrefix.set(key, found);
    return found;
  }

  async #read(name: string, prefix: string): Promise<readonly ReleasedBucket[]> {
    this.#ids ??= this.client.listBucketIds().then(({ bucketIds }) => bucketIds);
    const isLikely = (id: string) =>
      id !== name &&
      id.length === name.length &&
      id.startsWith(prefix) &&
      /^[\da-f-]+$/.test(id.slice(prefix.length));
    const bucketIds = (await this.#ids).filter(isLikely);
    return bucketIds.length === 0 ? [] : (await this.client.listReleasedBuckets({ bucketIds })).buckets;
  }
}
