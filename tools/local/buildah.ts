import { execFile } from "node:child_process";
import { machine } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";

import { aptRemedy, unpackPackages } from "../toolchain/apt-packages";
import { addEntry } from "../toolchain/cache-entry";
import { cacheFolder } from "../toolchain/cache-folder";
import { mayInstall } from "../toolchain/inside-tests";
import { ToolUnavailableError } from "../toolchain/provide-tool";

const run = promisify(execFile);

interface Buildah {
  readonly version: string;
  readonly path: string;
}

/**
 * Unpacks Debian's buildah into the cache, without installing anything.
 *
 * @throws ToolUnavailableError
 */
export async function provideBuildah(): Promise<Buildah & { readonly source: string }> {
  const mayDownload = mayInstall("buildah");
  const entry = join(cacheFolder(), "tools", "buildah", machine());
  const find = () => programIn(entry).catch(() => undefined);
  const cached = await find();
  if (cached !== undefined) return { ...cached, source: "cache" };
  const tool = { name: "buildah", remedy: aptRemedy };
  if (!mayDownload) throw new ToolUnavailableError(tool, "buildah is not in the cache.");
  try {
    await addEntry(entry, {
      find: async () => (await find())?.path,
      make: (folder) => unpack(folder, entry),
      onWait: () => undefined,
    });
    return { ...(await programIn(entry)), source: "apt" };
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    throw new ToolUnavailableError(tool, `buildah needs Debian, and could not be unpacked: ${reason}`, {
      cause: error,
    });
  }
}

/** buildah starts itself without its environment, so the program must name the libraries that the system lacks. */
async function unpack(folder: string, entry: string): Promise<void> {
  await unpackPackages(folder, ["buildah", "patchelf"]);
  const libraries = ["usr/lib", "lib"].map((lib) => join(entry, lib, `${machine()}-linux-gnu`)).join(":");
  const bin = join(folder, "usr", "bin");
  await run(join(bin, "patchelf"), ["--force-rpath", "--set-rpath", libraries, join(bin, "buildah")]);
}

async function programIn(root: string): Promise<Buildah> {
  const path = join(root, "usr", "bin", "buildah");
  const { stdout } = await run(path, ["--version"]);
  return { path, version: /\d+\.\d+\.\d+/.exec(stdout)?.[0] ?? "unknown" };
}
