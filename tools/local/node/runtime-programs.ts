import { execFile } from "node:child_process";
import { machine } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";

import { aptRemedy, unpackPackages } from "../../toolchain/apt-packages";
import { addEntry } from "../../toolchain/cache-entry";
import { cacheFolder } from "../../toolchain/cache-folder";
import { mayInstall } from "../../toolchain/inside-tests";
import { ToolUnavailableError } from "../../toolchain/provide-tool";
import type { Report } from "../../toolchain/tool-source";
import { isExecutable } from "../../toolchain/user-source";

const PACKAGES = ["containerd", "runc", "containernetworking-plugins", "busybox-static"];
const PROGRAMS = [
  ...["containerd", "containerd-shim-runc-v2", "ctr", "runc"],
  // Network plugins, and `ip` and `sleep`.
  ...["bridge", "host-local", "loopback", "busybox"],
] as const;
const FOLDERS = ["usr/bin", "usr/sbin", "bin", "usr/lib/cni"];

/** containerd and the programs that it needs to run Pods. */
export interface ContainerRuntime {
  readonly version: string;
  readonly source: "cache" | "apt";
  /** The path of each program. */
  readonly programs: Readonly<Record<(typeof PROGRAMS)[number], string>>;
}

/**
 * Finds the container runtime in the cache, or unpacks the distribution's packages there without installing anything.
 *
 * @throws ToolUnavailableError when neither works.
 */
export async function provideContainerRuntime(report: Report = () => undefined): Promise<ContainerRuntime> {
  const mayDownload = mayInstall("containerd");
  const entry = join(cacheFolder(), "tools", "containerd", machine());
  const cached = await unpackedIn(entry).catch(() => undefined);
  if (cached !== undefined) return { ...cached, source: "cache" };
  const tool = { name: "containerd", remedy: aptRemedy };
  if (!mayDownload) throw new ToolUnavailableError(tool, "containerd is not in the cache.");
  try {
    await addEntry(entry, {
      find: () =>
        unpackedIn(entry).then(
          () => entry,
          () => undefined,
        ),
      make: async (folder) => {
        report(`downloading ${PACKAGES.join(", ")} with apt-get into ${entry}`);
        await unpackPackages(folder, PACKAGES);
        await unpackedIn(folder);
      },
      onWait: (pid) => {
        report(`waiting for another run (pid ${pid}) that provides containerd`);
      },
    });
    return { ...(await unpackedIn(entry)), source: "apt" };
  } catch (error) {
    throw new ToolUnavailableError(
      tool,
      "containerd is not in the cache, and its packages could not be unpacked: " +
        `${error instanceof Error ? error.message : String(error)}\nThe local node needs Debian.`,
      { cause: error },
    );
  }
}

async function unpackedIn(root: string): Promise<Omit<ContainerRuntime, "source">> {
  const found = await Promise.all(PROGRAMS.map(async (name) => [name, await locate(root, name)]));
  const programs = Object.fromEntries(found) as ContainerRuntime["programs"];
  const { stdout } = await promisify(execFile)(programs.containerd, ["--version"]);
  return { programs, version: /\d+\.\d+\.\d+/.exec(stdout)?.[0] ?? "unknown" };
}

async function locate(root: string, name: string): Promise<string> {
  for (const folder of FOLDERS) {
    const path = join(root, folder, name);
    if (await isExecutable(path)) return path;
  }
  throw new Error(`The packages have no program ${name}.`);
}
