import { mkdir } from "node:fs/promises";
import { join } from "node:path";

import { cacheFolder } from "../toolchain/cache-folder";
import { provideNpmTools } from "../toolchain/npm-tools";

/** The package managers that users' projects may use. */
export interface Consumers {
  /** Folder with npm 12, for PATH. */
  readonly npm12: string;
  /** A program. */
  readonly pnpm: string;
  /** Scripts for Node. */
  readonly yarnClassic: string;
  readonly yarnBerry: string;
  /** The package managers' download cache. */
  readonly downloads: string;
}

/**
 * Installs the tools in this folder's package.json into the cache. They are not dependencies of the repository,
 * because a second `npm` in node_modules/.bin could shadow the real one.
 *
 * @throws Error with npm's output.
 */
export async function provideConsumers(): Promise<Consumers> {
  const modules = await provideNpmTools("package-managers", __dirname);
  const downloads = join(cacheFolder(), "consumers", "downloads");
  await mkdir(downloads, { recursive: true });
  return {
    npm12: join(modules, ".bin"),
    pnpm: join(modules, ".bin", "pnpm"),
    yarnClassic: join(modules, "yarn", "bin", "yarn.js"),
    yarnBerry: join(modules, "@yarnpkg", "cli-dist", "bin", "yarn.js"),
    downloads,
  };
}
