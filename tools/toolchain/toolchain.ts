import { resolve } from "node:path";

import { cacheFolder } from "./cache-folder";
import { cacheSource } from "./cache-source";
import { condaSource } from "./conda-source";
import { goBuildSource } from "./go-build-source";
import { goProfile } from "./go-profile";
import { mayInstall } from "./inside-tests";
import { provideFrom, type ProvidedTool } from "./provide-tool";
import { ReleaseCache } from "./release/release-cache";
import { releaseSource } from "./release-source";
import { ToolCache } from "./tool-cache";
import type { Answer, Report, ToolSource } from "./tool-source";
import { tools, type ToolName } from "./tools";
import { userSource } from "./user-source";

export { ToolUnavailableError, type ProvidedTool } from "./provide-tool";
export type { ToolName } from "./tools";

interface Sources {
  /** Find a tool that is on this machine. */
  readonly installed: readonly ToolSource[];
  readonly downloads: readonly ToolSource[];
  readonly build: ToolSource;
}

let sources: Sources | undefined;

/** Shared by all tools of a run, so an unreachable host is tried only once. */
function toolSources(): Sources {
  if (sources === undefined) {
    const cache = new ToolCache(cacheFolder(), resolve(__dirname, "..", "go"), goProfile(process.env));
    const releases = new ReleaseCache(cache.folder);
    sources = {
      installed: [userSource(process.env), cacheSource(cache, releases)].map(once),
      downloads: [
        releaseSource(releases, { environment: process.env }),
        condaSource(cache.folder, process.env),
      ].map(once),
      build: once(goBuildSource(cache, process.env)),
    };
  }
  return sources;
}

/** Asks a source once for each tool. */
function once(source: ToolSource): ToolSource {
  const answers = new Map<string, Promise<Answer>>();
  return {
    ...source,
    find: (tool, report) => {
      const answer = answers.get(tool.name) ?? source.find(tool, report);
      answers.set(tool.name, answer);
      return answer;
    },
  };
}

interface ProvideOptions {
  /** Receives progress lines. */
  readonly report?: Report;
  /**
   * Whether the tool may be built from source.
   *
   * @default true
   */
  readonly build?: boolean;
}

/**
 * Provides a tool from the first source that has it: PATH, the cache, the official release, conda-forge, a Go build.
 * Inside a test, only the first two are used.
 *
 * @throws ToolUnavailableError if no source has it.
 */
export async function provideTool(name: ToolName, options: ProvideOptions = {}): Promise<ProvidedTool> {
  const { installed, downloads, build } = toolSources();
  const installing = mayInstall(name) ? [...downloads, ...(options.build === false ? [] : [build])] : [];
  return provideFrom([...installed, ...installing], tools[name], options.report ?? (() => undefined));
}
