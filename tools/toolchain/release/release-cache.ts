import { createHash } from "node:crypto";
import { join } from "node:path";

import { addEntry } from "../cache-entry";
import type { Report } from "../tool-source";
import { isExecutable } from "../user-source";
import type { Release } from "./release";

/**
 * Unpacked releases, in `releases/<program>-<version>-<recipe hash>/` of the cache. Every entry is complete and
 * verified.
 */
export class ReleaseCache {
  /**
   * @param folder - The project's cache folder.
   */
  constructor(readonly folder: string) {}

  /** Returns the path of a cached program. */
  async find(release: Release, program: string): Promise<string | undefined> {
    const path = join(this.#entry(release), program);
    return (await isExecutable(path)) ? path : undefined;
  }

  /**
   * Caches a release, or waits for another run that is doing so.
   *
   * @param make - Writes the programs to the given folder, which is discarded on failure. Its second argument is an
   * exclusive download path that survives a failure.
   * @returns the path of the program.
   */
  async add(
    release: Release,
    program: string,
    make: (folder: string, download: string) => Promise<void>,
    report: Report,
  ): Promise<string> {
    const entry = this.#entry(release);
    return addEntry(entry, {
      find: () => this.find(release, program),
      make: (folder) => make(folder, `${entry}.download`),
      onWait: (pid) => {
        report(`waiting for another run (pid ${pid}) that downloads ${program}`);
      },
    });
  }

  #entry(release: Release): string {
    const hash = createHash("sha256").update(JSON.stringify(release)).digest("hex").slice(0, 16);
    const [program = ""] = Object.keys(release.programs);
    return join(this.folder, "releases", `${program}-${release.version}-${hash}`);
  }
}
