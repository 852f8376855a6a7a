import { execFile } from "node:child_process";
import { chmod, copyFile, lstat, mkdir, realpath, rename, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { promisify } from "node:util";

import { DownloadError } from "./download-error";
import type { Release } from "./release";

/**
 * Extracts the programs of a release under their tool names. No other entry is extracted, which prevents path
 * traversal.
 *
 * Uses the system's tar, or unzip for the zip files of macOS releases.
 *
 * @throws DownloadError if a program is missing or is not a regular file.
 */
export async function unpack(file: string, release: Release, folder: string): Promise<void> {
  const names = Object.keys(release.programs);
  if (release.format === "program") {
    for (const name of names) await copyFile(file, join(folder, name));
  } else {
    const work = join(folder, "unpacked");
    await mkdir(work);
    await extract(file, release.format, Object.values(release.programs), work);
    for (const [name, path] of Object.entries(release.programs)) {
      await rename(await regularFile(work, path), join(folder, name));
    }
    await rm(work, { recursive: true, force: true });
  }
  for (const name of names) await chmod(join(folder, name), 0o755);
}

async function extract(
  file: string,
  format: "tar.gz" | "zip",
  paths: readonly string[],
  folder: string,
): Promise<void> {
  const [command, args] =
    format === "zip"
      ? ["unzip", ["-q", "-o", file, ...paths, "-d", folder]]
      : // As root, tar would give the files to whom the archive says.
        ["tar", ["-xzf", file, "-C", folder, "--no-same-owner", ...paths]];
  try {
    await promisify(execFile)(command, args, { env: { ...process.env, LC_ALL: "C" } });
  } catch (error) {
    throw new DownloadError(`${command} cannot unpack it: ${errorOutput(error)}`, undefined, {
      cause: error,
    });
  }
}

function errorOutput(error: unknown): string {
  const output = error instanceof Error && "stderr" in error ? String(error.stderr).trim() : "";
  return output === "" ? String(error) : output;
}

/** Returns the path of an extracted file. Rejects symbolic links anywhere in the path. */
async function regularFile(folder: string, path: string): Promise<string> {
  const full = join(folder, path);
  const inside = join(await realpath(folder), dirname(path));
  if ((await lstat(full)).isFile() && (await realpath(dirname(full))) === inside) return full;
  throw new DownloadError(`${path} in the archive is not a file`);
}
