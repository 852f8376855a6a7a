import { execFile } from "node:child_process";
import { mkdir, readdir, rm, writeFile } from "node:fs/promises";
import { machine } from "node:os";
import { delimiter, join } from "node:path";
import { promisify } from "node:util";

import { lastLines, runChild } from "../../setup/run-child.mjs";
import { addEntry } from "../../toolchain/cache-entry";
import { cacheFolder } from "../../toolchain/cache-folder";
import { mayInstall } from "../../toolchain/inside-tests";
import { ToolUnavailableError } from "../../toolchain/provide-tool";
import type { Report } from "../../toolchain/tool-source";

const PACKAGES = ["ceph-mon", "ceph-osd", "radosgw"];
const PROGRAMS = ["radosgw", "radosgw-admin", "ceph-mon", "ceph-osd", "ceph"];

/** A working installation of Ceph. */
export interface CephPrograms {
  readonly version: string;
  readonly source: "yours" | "cache" | "apt";
  /** The environment in which the programs and their libraries are found. */
  readonly env: Readonly<NodeJS.ProcessEnv>;
  /** Entries of ceph.conf that locate Ceph's plugins. */
  readonly settings: Readonly<Record<string, string>>;
}

/**
 * Finds Ceph on PATH or in the cache. Otherwise unpacks the distribution's packages into the cache, without
 * installing anything.
 *
 * @throws ToolUnavailableError when none of these works.
 */
export async function provideCeph(report: Report = () => undefined): Promise<CephPrograms> {
  const mayDownload = mayInstall("ceph");
  const entry = join(cacheFolder(), "tools", "ceph", machine());
  const installed = { env: { PATH: process.env["PATH"] }, settings: {} };
  const unpacked = unpackedIn(entry);
  for (const [source, programs] of [
    ["yours", installed],
    ["cache", unpacked],
  ] as const) {
    const version = await versionOf(programs.env).catch(() => undefined);
    if (version !== undefined) return { ...programs, source, version };
  }
  if (!mayDownload) throw new ToolUnavailableError("Ceph is neither on PATH nor in the cache.");
  try {
    await addEntry(entry, {
      find: () =>
        versionOf(unpacked.env).then(
          () => entry,
          () => undefined,
        ),
      make: async (folder) => {
        report(`downloading ${PACKAGES.join(", ")} with apt-get into ${entry}`);
        await unpackPackages(folder);
        await versionOf(unpackedIn(folder).env);
      },
      onWait: (pid) => {
        report(`waiting for another run (pid ${pid}) that provides Ceph`);
      },
    });
    return { ...unpacked, source: "apt", version: await versionOf(unpacked.env) };
  } catch (error) {
    throw new ToolUnavailableError(
      "Ceph is neither on PATH nor in the cache, and its packages could not be unpacked: " +
        `${error instanceof Error ? error.message : String(error)}\nInstall ${PACKAGES.join(", ")}, or use Debian.`,
      { cause: error },
    );
  }
}

function unpackedIn(root: string): Pick<CephPrograms, "env" | "settings"> {
  const triplet = `${machine()}-linux-gnu`;
  const lib = join(root, "usr", "lib", triplet);
  return {
    env: {
      PATH: [join(root, "usr", "bin"), "/usr/bin", "/bin"].join(delimiter),
      LD_LIBRARY_PATH: [lib, join(lib, "ceph"), join(root, "usr", "lib"), join(root, "lib", triplet)].join(
        delimiter,
      ),
      PYTHONPATH: join(root, "usr", "lib", "python3", "dist-packages"),
    },
    settings: {
      "plugin dir": join(lib, "ceph"),
      "erasure code dir": join(lib, "ceph", "erasure-code"),
      "osd class dir": join(lib, "rados-classes"),
    },
  };
}

/** Runs each program: a cached copy relies on system libraries that may have changed since it was unpacked. */
async function versionOf(env: Readonly<NodeJS.ProcessEnv>): Promise<string> {
  const [gateway] = await Promise.all(
    PROGRAMS.map((name) => promisify(execFile)(name, ["--version"], { env })),
  );
  return /\d+\.\d+\.\d+/.exec(gateway?.stdout ?? "")?.[0] ?? "unknown";
}

/** Unpacks Ceph and the dependencies that the system lacks. apt verifies their signatures. */
async function unpackPackages(root: string): Promise<void> {
  const work = join(root, "apt");
  const [lists, archives] = [join(work, "lists"), join(work, "archives")];
  for (const folder of [lists, archives]) await mkdir(join(folder, "partial"), { recursive: true });
  const config = join(work, "apt.conf");
  // These hooks refresh or clean system-wide caches.
  await writeFile(config, "#clear APT::Update;\n#clear Acquire::IndexTargets::deb::DEP-11;\n");
  const options = [
    `--config-file=${config}`,
    `--option=Dir::State::Lists=${lists}`,
    `--option=Dir::Cache=${work}`,
    `--option=Dir::Cache::Archives=${archives}`,
    "--option=Acquire::Languages=none",
    "--option=Acquire::Retries=3",
    // The dpkg database is only read, and its lock requires root.
    "--option=Debug::NoLocking=true",
  ];
  const log = join(work, "log");
  const run = async (command: string, ...args: string[]) => {
    const { code } = await runChild(command, args, { log });
    if (code !== 0) throw new Error(`${command} failed:\n${await lastLines(log)}`);
  };
  await run("apt-get", ...options, "update");
  await run(
    "apt-get",
    ...options,
    "install",
    "--download-only",
    "--reinstall",
    "--no-install-recommends",
    "--yes",
    ...PACKAGES,
    // Named so that the plugins are unpacked even if the system has a Ceph client.
    "ceph-base",
    "ceph-common",
  );
  for (const file of await readdir(archives)) {
    if (file.endsWith(".deb")) await run("dpkg-deb", "--extract", join(archives, file), root);
  }
  await rm(work, { recursive: true });
}
