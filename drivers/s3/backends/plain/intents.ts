import type { CreateIntents } from "../../core/backend";
import type { Tags } from "../../core/tags";

/** Longer than a caller retries one create by default. Later, another bucket may have the name. */
const VALID_MS = 5 * 60_000;

/**
 * Create intents in memory, for a store that has no place for them. An intent counts only once the store has confirmed
 * the CreateBucket. It lets the retry of a later step complete the bucket, but does not survive the process.
 */
export class ProcessIntents implements CreateIntents {
  readonly #intents = new Map<string, { readonly record: Tags; confirmedAt?: number }>();

  write(bucket: string, record: Tags): Promise<boolean> {
    this.#intents.set(bucket, { record });
    return Promise.resolve(false);
  }

  confirm(bucket: string): void {
    const intent = this.#intents.get(bucket);
    if (intent !== undefined) intent.confirmedAt = Date.now();
  }

  isConfirmed(bucket: string): boolean {
    const confirmedAt = this.#intents.get(bucket)?.confirmedAt;
    return confirmedAt !== undefined && Date.now() - confirmedAt < VALID_MS;
  }

  read(bucket: string): Promise<Tags | undefined> {
    return Promise.resolve(this.isConfirmed(bucket) ? this.#intents.get(bucket)?.record : undefined);
  }

  complete(bucket: string): Promise<void> {
    return this.drop(bucket);
  }

  drop(bucket: string): Promise<void> {
    this.#intents.delete(bucket);
    return Promise.resolve();
  }
}
