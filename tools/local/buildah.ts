import { execFile } from "node:child_process";
import { machine } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";

import { aptRemedy, unpackPackages } from "../toolchain/apt-packages";
import { addEntry } from "../toolchain/cache-entry";
import { cacheFolder } from "../toolchain/cache-folder";
import { mayInstall } from "../toolchain/inside-tests";
import { ToolUnavailableError } from "../toolchain/provide-tool";

interface Buildah {
  readonly version: string;
  readonly path: string;
  /** Finds the libraries that the system lacks. */
  readonly env: Readonly<Record<string, string>>;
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
      make: (folder) => unpackPackages(folder, ["buildah"]),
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

async function programIn(root: string): Promise<Buildah> {
  const path = join(root, "usr", "bin", "buildah");
  const libraries = ["usr/lib", "lib"].map((folder) => join(root, folder, `${machine()}-linux-gnu`));
  const env = { LD_LIBRARY_PATH: libraries.join(":") };
  const { stdout } = await promisify(execFile)(path, ["--version"], { env: { ...process.env, ...env } });
  return { path, env, version: /\d+\.\d+\.\d+/.exec(stdout)?.[0] ?? "unknown" };
}
