import { chmod } from "node:fs/promises";
import { dirname, join } from "node:path";

import { contentHash } from "../setup/content-hash.mjs";
import { addEntry } from "./cache-entry";
import { goBuildEnvironment, type GoProfile } from "./go-profile";
import type { GoTool } from "./tool";
import type { Report } from "./tool-source";
import { isExecutable } from "./user-source";

/**
 * Built tools, in `tools/<name>/<version>-<hash>/<name>` of the cache. The hash covers all build inputs, including
 * go.sum and flags. Every entry is complete.
 */
export class ToolCache {
  /**
   * @param folder - The project's cache folder.
   * @param modules - The folder of the Go modules, tools/go.
   * @param profile - The profile of new builds.
   */
  constructor(
    readonly folder: string,
    readonly modules: string,
    readonly profile: GoProfile = "quick",
  ) {}

  /** The tool's path in the cache, whether or not it exists. */
  async pathOf(tool: GoTool, profile = this.profile): Promise<string> {
    return join(await this.#entry(tool, profile), tool.name);
  }

  /** Returns the tool's build if it is cached. An optimized build serves either profile. */
  async find(tool: GoTool): Promise<{ path: string; profile: GoProfile } | undefined> {
    for (const profile of new Set(["optimized", this.profile] as const)) {
      const path = await this.pathOf(tool, profile);
      if (await isExecutable(path)) return { path, profile };
    }
    return undefined;
  }

  /**
   * Caches a tool, or waits for another run that is doing so.
   *
   * @param make - Writes the program, named after the tool, to the given folder, which is discarded on failure.
   * @returns the path of the tool.
   */
  async add(tool: GoTool, make: (folder: string) => Promise<void>, report: Report): Promise<string> {
    const path = await this.pathOf(tool);
    return addEntry(dirname(path), {
      find: async () => ((await isExecutable(path)) ? path : undefined),
      make: async (folder) => {
        await make(folder);
        // Override the umask.
        await chmod(join(folder, tool.name), 0o755);
      },
      onWait: (pid) => {
        report(`waiting for another run (pid ${pid}) that provides ${tool.name}`);
      },
    });
  }

  async #entry(tool: GoTool, profile: GoProfile): Promise<string> {
    const hash = await contentHash(
      dirname(join(this.modules, tool.go.module)),
      [tool.go.module],
      [
        tool.version,
        tool.go.package,
        tool.go.ldflags,
        JSON.stringify(tool.go.embedded ?? null),
        JSON.stringify(goBuildEnvironment(profile)),
        process.platform,
        process.arch,
        ...Object.values(tool.go.beside ?? {}),
      ],
    );
    return join(this.folder, "tools", tool.name, `${tool.version}-${hash}`);
  }
}
