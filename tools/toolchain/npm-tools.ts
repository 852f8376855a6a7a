import { access, copyFile, mkdir, rename, rm } from "node:fs/promises";
import { basename, join } from "node:path";

import { contentHash } from "../setup/content-hash.mjs";
import { withLock } from "../setup/lock.mjs";
import { lastLines, runChild } from "../setup/run-child.mjs";
import { cacheFolder } from "./cache-folder";
import { mayInstall } from "./inside-tests";
import { ToolUnavailableError } from "./provide-tool";

/**
 * Installs the locked packages of a folder of tools/ into the cache.
 *
 * @param requirement - Its name in required-tools.ts.
 * @param flags - For `npm ci`.
 * @returns The `node_modules` folder.
 * @throws ToolUnavailableError with npm's output, or if a test needs packages that the cache lacks.
 */
export async function provideNpmTools(
  requirement: string,
  source: string,
  flags: readonly string[] = [],
): Promise<string> {
  const mayDownload = mayInstall(requirement);
  const own = ["package.json", "package-lock.json"];
  const hash = await contentHash(source, own, [process.platform, process.arch]);
  const cache = join(cacheFolder(), basename(source));
  const folder = join(cache, hash);
  await withLock(join(cache, "install.lock"), async () => {
    if (await isInstalled(folder)) return;
    if (!mayDownload) throw unavailable(requirement, "It is not in the cache. Run `npm run test:full`.");
    const partial = `${folder}.partial`;
    await rm(partial, { recursive: true, force: true });
    await mkdir(partial, { recursive: true });
    for (const file of own) await copyFile(join(source, file), join(partial, file));
    await copyFile(join(__dirname, "..", "..", ".npmrc"), join(partial, ".npmrc"));
    await npmCi(requirement, partial, flags);
    await rename(partial, folder);
  });
  return join(folder, "node_modules");
}

async function npmCi(requirement: string, folder: string, flags: readonly string[]): Promise<void> {
  // npm passes its path to scripts. Otherwise it is found on PATH.
  const cli = process.env["npm_execpath"];
  const [command, ...prefix] = cli?.endsWith(".js") === true ? [process.execPath, cli] : ["npm"];
  const log = join(folder, "npm-ci.log");
  const args = [...prefix, "ci", "--prefer-offline", "--loglevel=notice", "--no-progress", ...flags];
  const { code } = await runChild(command, args, { cwd: folder, log });
  if (code === 0) return;
  throw unavailable(requirement, `npm ci failed (exit code ${code ?? "none"}):\n${await lastLines(log)}`);
}

function unavailable(name: string, reason: string): ToolUnavailableError {
  const remedy = "allow access to the npm registry";
  return new ToolUnavailableError({ name, remedy }, `${name} is unavailable. ${reason}`);
}

function isInstalled(path: string): Promise<boolean> {
  return access(path).then(
    () => true,
    () => false,
  );
}
