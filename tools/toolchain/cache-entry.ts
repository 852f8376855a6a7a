import { mkdir, rename, rm } from "node:fs/promises";
import { dirname } from "node:path";

import { withLock } from "../setup/lock.mjs";

/** Finds or creates the contents of a cache entry. */
export interface EntryMaker {
  /** Returns the path of the cached file, if it exists. */
  readonly find: () => Promise<string | undefined>;
  /** Fills the folder that becomes the entry. */
  readonly make: (folder: string) => Promise<void>;
  /** Called with the pid of another run that is creating the entry. */
  readonly onWait: (pid: number) => void;
}

/**
 * Creates a cache entry atomically, or waits for another run that is creating it. Partial results are discarded.
 *
 * @returns the path of the cached file.
 * @throws the error of `make`; Error if the new entry lacks the file.
 */
export async function addEntry(entry: string, { find, make, onWait }: EntryMaker): Promise<string> {
  const partial = `${entry}.partial`;
  return withLock(
    `${entry}.lock`,
    async () => {
      const present = await find();
      if (present !== undefined) return present;
      await mkdir(dirname(entry), { recursive: true });
      await rm(partial, { recursive: true, force: true });
      try {
        await mkdir(partial);
        await make(partial);
        await rm(entry, { recursive: true, force: true });
        await rename(partial, entry);
      } finally {
        await rm(partial, { recursive: true, force: true });
      }
      const created = await find();
      if (created === undefined) throw new Error(`The new cache entry ${entry} lacks the expected program.`);
      return created;
    },
    { onWait },
  );
}
