import type { DownloadOptions } from "./release/download";
import { DownloadError, HostError } from "./release/download-error";
import { fetchRelease } from "./release/fetch-release";
import { addressOf } from "./release/mirror";
import { platformOf, type Platform } from "./release/platform";
import type { Release } from "./release/release";
import type { ReleaseCache } from "./release/release-cache";
import type { Tool } from "./tool";
import { isOffline, type Report, type ToolSource } from "./tool-source";

export interface ReleaseSourceOptions extends DownloadOptions {
  /** @default that of this process */
  readonly platform?: Platform | undefined;
}

/**
 * Downloads official releases, from `PULUMI_COSI_TOOLS_MIRROR` if it is set, and verifies their checksums. An
 * unreachable host is tried once per run.
 */
export function releaseSource(cache: ReleaseCache, options: ReleaseSourceOptions): ToolSource {
  const platform = options.platform ?? platformOf(process.platform, process.arch);
  const mirror = options.environment["PULUMI_COSI_TOOLS_MIRROR"];
  const unreachable = new Map<string, HostError>();

  const provide = async (tool: Tool, release: Release, report: Report): Promise<string> => {
    const { protocol, host } = addressOf(release.url, mirror);
    if (protocol !== "file:" && isOffline(options.environment)) {
      throw new DownloadError(
        "PULUMI_COSI_TOOLS_OFFLINE turns downloads off",
        "unset PULUMI_COSI_TOOLS_OFFLINE, or set PULUMI_COSI_TOOLS_MIRROR to a file:/// URL",
      );
    }
    const earlier = unreachable.get(host);
    if (earlier !== undefined) throw new HostError(`${host} is unreachable`, earlier.remedy);
    const fetch = (folder: string, scratch: string) => {
      report(`downloading ${tool.name} ${release.version}`);
      return fetchRelease({ ...options, release, mirror, folder, scratch });
    };
    return cache.add(release, tool.name, fetch, report).catch((error: unknown) => {
      if (error instanceof HostError) unreachable.set(host, error);
      throw error;
    });
  };

  return {
    label: "release",
    description: "the official release download",
    find: async (tool, report) => {
      if (platform === undefined)
        return { reason: `${process.platform} on ${process.arch} is not supported` };
      const release = tool.release(platform);
      if ("absent" in release) return { reason: release.absent };
      try {
        return { path: await provide(tool, release, report), version: release.version };
      } catch (error) {
        const reason = error instanceof Error ? error.message : String(error);
        report(`no release of ${tool.name} ${release.version}: ${reason}`);
        const remedy = error instanceof DownloadError ? error.remedy : undefined;
        return { reason, ...(remedy === undefined ? {} : { remedy }) };
      }
    },
  };
}
