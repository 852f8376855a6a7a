import { homedir } from "node:os";
import { join } from "node:path";

/**
 * The per-machine cache for tools and process ledgers: `PULUMI_COSI_CACHE`, or `pulumi-cosi` in `XDG_CACHE_HOME` or
 * `~/.cache`.
 */
export function cacheFolder(environment: Readonly<NodeJS.ProcessEnv> = process.env): string {
  const { PULUMI_COSI_CACHE: own, XDG_CACHE_HOME: caches } = environment;
  if (own !== undefined && own !== "") return own;
  return join(caches === undefined || caches === "" ? join(homedir(), ".cache") : caches, "pulumi-cosi");
}
