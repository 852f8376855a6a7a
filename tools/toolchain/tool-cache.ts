import { chmod } from "node:fs/promises";
import { dirname, join } from "node:path";

import { contentHash } from "../setup/content-hash.mjs";
import { addEntry } from "./cache-entry";
import type { GoTool } from "./tool";
import type { Report } from "./tool-source";
import { isExecutable } from "./user-source";

/** The variables that `go build` gets in addition to the user's. They affect its output. */
export const goBuildEnvironment = {
  CGO_ENABLED: "0",
  GOFLAGS: "-buildvcs=false",
  GOWORK: "off",
  GOOS: undefined,
  GOARCH: undefined,
} as const;

/**
 * Built tools, in `tools/<name>/<version>-<hash>/<name>` of the cache. The hash covers all build inputs, including
 * go.sum and flags. Every entry is complete.
 */
export class ToolCache {
  /**
   * @param folder - The project's cache folder.
   * @param modules - The folder of the Go modules, tools/go.
   */
  constructor(
    readonly folder: string,
    readonly modules: string,
  ) {}

  /** The tool's path in the cache, whether or not it exists. */
  async pathOf(tool: GoTool): Promise<string> {
    return join(await this.#entry(tool), tool.name);
  }

  /** Returns the tool's path if it is cached. */
  async find(tool: GoTool): Promise<string | undefined> {
    const path = await this.pathOf(tool);
    return (await isExecutable(path)) ? path : undefined;
  }

  /**
   * Caches a tool, or waits for another run that is doing so.
   *
   * @param make - Writes the program, named after the tool, to the given folder, which is discarded on failure.
   * @returns the path of the tool.
   */
  async add(tool: GoTool, make: (folder: string) => Promise<void>, report: Report): Promise<string> {
    return addEntry(await this.#entry(tool), {
      find: () => this.find(tool),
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

  async #entry(tool: GoTool): Promise<string> {
    const hash = await contentHash(
      dirname(join(this.modules, tool.go.module)),
      [tool.go.module],
      [
        tool.version,
        tool.go.package,
        tool.go.ldflags,
        JSON.stringify(tool.go.embedded ?? null),
        JSON.stringify(goBuildEnvironment),
        process.platform,
        process.arch,
        ...Object.values(tool.go.beside ?? {}),
      ],
    );
    return join(this.folder, "tools", tool.name, `${tool.version}-${hash}`);
  }
}
