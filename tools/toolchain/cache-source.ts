import { findCondaTool } from "./conda-source";
import { platformOf } from "./release/platform";
import type { ReleaseCache } from "./release/release-cache";
import { isGoTool } from "./tool";
import type { ToolCache } from "./tool-cache";
import type { ToolSource } from "./tool-source";

/** Tools that an earlier run cached. Releases take precedence over local builds. */
export function cacheSource(cache: ToolCache, releases: ReleaseCache): ToolSource {
  const platform = platformOf(process.platform, process.arch);
  return {
    label: "cache",
    description: `the cache folder ${cache.folder}`,
    find: async (tool) => {
      const release = platform === undefined ? undefined : tool.release(platform);
      if (release !== undefined && !("absent" in release)) {
        const path = await releases.find(release, tool.name);
        if (path !== undefined) return { path, version: release.version };
      }
      const installed = await findCondaTool(cache.folder, tool);
      if (installed !== undefined && tool.conda) return { path: installed, version: tool.conda.version };
      const built = isGoTool(tool) ? await cache.find(tool) : undefined;
      return built === undefined ? { reason: "not cached" } : { ...built, version: tool.version };
    },
  };
}
