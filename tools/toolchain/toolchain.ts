import { resolve } from "node:path";

import { cacheFolder } from "./cache-folder";
import { cacheSource } from "./cache-source";
import { condaSource } from "./conda-source";
import { goBuildSource } from "./go-build-source";
import { provideFrom, type ProvidedTool } from "./provide-tool";
import { ReleaseCache } from "./release/release-cache";
import { releaseSource } from "./release-source";
import { ToolCache } from "./tool-cache";
import type { Report, ToolSource } from "./tool-source";
import { tools, type ToolName } from "./tools";
import { userSource } from "./user-source";

export { ToolUnavailableError, type ProvidedTool } from "./provide-tool";
export type { ToolName } from "./tools";

let sources: readonly ToolSource[] | undefined;

/** Shared by all tools of a run, so an unreachable host is tried only once. */
function toolSources(): readonly ToolSource[] {
  if (sources === undefined) {
    const cache = new ToolCache(cacheFolder(), resolve(__dirname, "..", "go"));
    const releases = new ReleaseCache(cache.folder);
    sources = [
      userSource(process.env),
      cacheSource(cache, releases),
      releaseSource(releases, { environment: process.env }),
      condaSource(cache.folder, process.env),
      goBuildSource(cache, process.env),
    ];
  }
  return sources;
}

const provided = new Map<ToolName, Promise<ProvidedTool>>();

/**
 * Provides a tool from the first source that has it: PATH, the cache, the official release, conda-forge, a Go build.
 *
 * @param options.report - Receives progress lines.
 * @throws ToolUnavailableError if no source has it.
 */
export function provideTool(
  name: ToolName,
  options: { readonly report?: Report } = {},
): Promise<ProvidedTool> {
  const known = provided.get(name);
  if (known !== undefined) return known;
  const tool = provideFrom(toolSources(), tools[name], options.report ?? (() => undefined));
  provided.set(name, tool);
  return tool;
}
