import { execFileSync } from "node:child_process";
import { mkdir, readdir, writeFile } from "node:fs/promises";
import { machine } from "node:os";
import { delimiter, join } from "node:path";

import { aptRemedy, unpackPackages, type Suite } from "../../toolchain/apt-packages";
import { addEntry } from "../../toolchain/cache-entry";
import { cacheFolder } from "../../toolchain/cache-folder";
import { mayInstall } from "../../toolchain/inside-tests";
import { ToolUnavailableError } from "../../toolchain/provide-tool";
import type { Report } from "../../toolchain/tool-source";

const PACKAGES = ["ceph-mon", "ceph-osd", "radosgw"];
const PROGRAMS = ["radosgw", "radosgw-admin", "ceph-mon", "ceph-osd", "ceph"];

/** The Debian suite of each release. `ceph` is whichever release the system has or offers. */
const SUITES = {
  ceph: undefined,
  "ceph-18": { name: "trixie", major: 18 },
  "ceph-20": { name: "sid", major: 20 },
} satisfies Record<string, Suite | undefined>;

export type CephRelease = keyof typeof SUITES;

export function isCephRelease(name: string): name is CephRelease {
  return Object.hasOwn(SUITES, name);
}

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
export async function provideCeph(
  release: CephRelease = "ceph",
  report: Report = () => undefined,
): Promise<CephPrograms> {
  const mayDownload = mayInstall(release);
  const suite = SUITES[release];
  const title = suite === undefined ? "Ceph" : `Ceph ${suite.major}`;
  const found = findCeph(release);
  if (found !== undefined) return found;
  const tool = { name: title, remedy: aptRemedy };
  if (!mayDownload) throw new ToolUnavailableError(tool, `${title} is neither on PATH nor in the cache.`);
  const entry = entryOf(release);
  const unpacked = unpackedIn(entry, suite);
  try {
    await addEntry(entry, {
      find: () => Promise.resolve(findCeph(release) && entry),
      make: async (folder) => {
        report(`downloading ${PACKAGES.join(", ")} with apt-get into ${entry}`);
        // The last two are named so that the plugins are unpacked even if the system has a Ceph client.
        await unpackPackages(folder, [...PACKAGES, "ceph-base", "ceph-common"], suite);
        if (suite !== undefined) await writeLaunchers(folder);
        versionOf(unpackedIn(folder, suite).env);
      },
      onWait: (pid) => {
        report(`waiting for another run (pid ${pid}) that provides ${title}`);
      },
    });
    return { ...unpacked, source: "apt", version: versionOf(unpacked.env) };
  } catch (error) {
    throw new ToolUnavailableError(
      tool,
      `${title} is neither on PATH nor in the cache, and its packages could not be unpacked: ` +
        `${error instanceof Error ? error.message : String(error)}\n` +
        (suite === undefined
          ? `Install ${PACKAGES.join(", ")}, or use Debian.`
          : `Install ${title}, or use Debian and name a suite that has it in tools/local/stores/ceph-programs.ts.`),
      { cause: error },
    );
  }
}

/** Finds Ceph on PATH or in the cache. It is synchronous, so that the version can decide which tests a file defines. */
export function findCeph(release: CephRelease): CephPrograms | undefined {
  const suite = SUITES[release];
  for (const [source, programs] of [
    ["yours", { env: { PATH: process.env["PATH"] }, settings: {} }],
    ["cache", unpackedIn(entryOf(release), suite)],
  ] as const) {
    try {
      const version = versionOf(programs.env);
      if (suite === undefined || version.startsWith(`${suite.major}.`))
        return { ...programs, source, version };
    } catch {
      // A program is missing or does not run.
    }
  }
  return undefined;
}

const entryOf = (release: CephRelease) => join(cacheFolder(), "tools", release, machine());

const TRIPLET = `${machine()}-linux-gnu`;

function unpackedIn(root: string, suite: Suite | undefined): Pick<CephPrograms, "env" | "settings"> {
  const lib = join(root, "usr", "lib", TRIPLET);
  const path = (first: string) => [first, "/usr/bin", "/bin"].join(delimiter);
  const libraries = [lib, join(lib, "ceph"), join(root, "usr", "lib"), join(root, "lib", TRIPLET)];
  return {
    env: {
      PYTHONPATH: join(root, "usr", "lib", "python3", "dist-packages"),
      ...(suite === undefined
        ? { PATH: path(join(root, "usr", "bin")), LD_LIBRARY_PATH: libraries.join(delimiter) }
        : { PATH: path(join(root, "launchers")), PYTHONHOME: join(root, "usr") }),
    },
    settings: {
      "plugin dir": join(lib, "ceph"),
      "erasure code dir": join(lib, "ceph", "erasure-code"),
      "osd class dir": join(lib, "rados-classes"),
    },
  };
}

/** Runs each program: a cached copy relies on system libraries that may have changed since it was unpacked. */
function versionOf(env: Readonly<NodeJS.ProcessEnv>): string {
  const [gateway = ""] = PROGRAMS.map((name) =>
    execFileSync(name, ["--version"], { env, encoding: "utf8", stdio: "pipe" }),
  );
  return /\d+\.\d+\.\d+/.exec(gateway)?.[0] ?? "unknown";
}

/** Programs of another suite need its C library, so a script starts each through that suite's dynamic loader. */
async function writeLaunchers(root: string): Promise<void> {
  const lib = `usr/lib/${TRIPLET}`;
  const loader = (await readdir(join(root, lib))).find((file) => file.startsWith("ld-linux"));
  if (loader === undefined) throw new Error(`The packages have no dynamic loader in ${lib}.`);
  const libraries = [lib, `${lib}/ceph`, `${lib}/libproxy`, "usr/lib"]
    .map((folder) => `$root/${folder}`)
    .join(":");
  await mkdir(join(root, "launchers"));
  for (const name of [...PROGRAMS, "monmaptool"]) {
    const command = (name === "ceph" ? ["python3", name] : [name]).map((file) => `"$root/usr/bin/${file}"`);
    await writeFile(
      join(root, "launchers", name),
      `#!/bin/sh\nroot="\${0%/*}/.."\n` +
        `exec "$root/${lib}/${loader}" --library-path "${libraries}" ${command.join(" ")} "$@"\n`,
      { mode: 0o755 },
    );
  }
}
