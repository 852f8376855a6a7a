import { access, copyFile, mkdir, rename, rm } from "node:fs/promises";
import { join } from "node:path";

import { contentHash } from "../setup/content-hash.mjs";
import { withLock } from "../setup/lock.mjs";
import { lastLines, runChild } from "../setup/run-child.mjs";
import { cacheFolder } from "../toolchain/cache-folder";
import { mayInstall } from "../toolchain/inside-tests";

/** The runtimes and package managers that users' projects may use. */
export interface Consumers {
  /** Folder of the next long-term release of Node, for PATH. */
  readonly node24: string;
  /** Scripts for Node. */
  readonly pnpm: string;
  readonly yarnClassic: string;
  readonly yarnBerry: string;
  /** The package managers' download cache. */
  readonly downloads: string;
}

/**
 * Installs the tools in this folder's package.json into the cache. They are not dependencies of the repository,
 * because a second `node` in node_modules/.bin could shadow the real one.
 *
 * @throws Error with npm's output.
 */
export async function provideConsumers(): Promise<Consumers> {
  const mayDownload = mayInstall("package-managers");
  const root = join(__dirname, "..", "..");
  const own = ["package.json", "package-lock.json"];
  const hash = await contentHash(__dirname, own, [process.platform, process.arch]);
  const cache = join(cacheFolder(), "consumers");
  const folder = join(cache, hash);
  const modules = join(folder, "node_modules");
  await withLock(join(cache, "install.lock"), async () => {
    if (await isInstalled(folder)) return;
    if (!mayDownload) throw new Error("The package managers are not in the cache. Run `npm run test:full`.");
    const partial = `${folder}.partial`;
    await rm(partial, { recursive: true, force: true });
    await mkdir(partial, { recursive: true });
    for (const file of own) await copyFile(join(__dirname, file), join(partial, file));
    await copyFile(join(root, ".npmrc"), join(partial, ".npmrc"));
    await npmCi(partial);
    await rename(partial, folder);
  });
  const downloads = join(cache, "downloads");
  await mkdir(downloads, { recursive: true });
  return {
    node24: join(modules, "node", "bin"),
    pnpm: join(modules, "pnpm", "bin", "pnpm.mjs"),
    yarnClassic: join(modules, "yarn", "bin", "yarn.js"),
    yarnBerry: join(modules, "@yarnpkg", "cli-dist", "bin", "yarn.js"),
    downloads,
  };
}

async function npmCi(folder: string): Promise<void> {
  // npm passes its path to scripts. Otherwise it is found on PATH.
  const cli = process.env["npm_execpath"];
  const [command, ...prefix] = cli?.endsWith(".js") === true ? [process.execPath, cli] : ["npm"];
  const log = join(folder, "npm-ci.log");
  const args = [...prefix, "ci", "--prefer-offline", "--loglevel=notice", "--no-progress"];
  const { code } = await runChild(command, args, { cwd: folder, log });
  if (code === 0) return;
  throw new Error(`npm ci of tools/consumers failed (exit code ${code ?? "none"}):\n${await lastLines(log)}`);
}

function isInstalled(path: string): Promise<boolean> {
  return access(path).then(
    () => true,
    () => false,
  );
}
