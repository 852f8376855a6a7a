import { execFile } from "node:child_process";
import { mkdir, readdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";

import { lastLines, runChild } from "../setup/run-child.mjs";

const DEBIAN_KEYS = "/usr/share/keyrings/debian-archive-keyring.gpg";

/** How to get a program that comes from Debian's packages. */
export const aptRemedy = "use Debian with access to its mirror";

/** Another Debian release than the system's, and the version of the first package that it must have. */
export interface Suite {
  readonly name: string;
  readonly major: number;
}

/**
 * Unpacks packages into a folder without installing anything. apt verifies their signatures.
 *
 * @param suite - With it, all dependencies are unpacked too. Without it, only those that the system lacks.
 */
export async function unpackPackages(
  root: string,
  packages: readonly string[],
  suite?: Suite,
): Promise<void> {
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
  if (suite !== undefined) options.push(...(await emptySystem(work, suite)));
  await run("apt-get", ...options, "update");
  if (suite !== undefined) {
    const [first = ""] = packages;
    requireMajor(suite, first, await output("apt-cache", ...options, "show", "--no-all-versions", first));
  }
  const download = ["--download-only", "--reinstall", "--no-install-recommends", "--yes"];
  await run("apt-get", ...options, "install", ...download, ...packages);
  for (const file of await readdir(archives)) {
    if (file.endsWith(".deb")) await run("dpkg-deb", "--extract", join(archives, file), root);
  }
  await rm(work, { recursive: true });
}

/** The apt options for a system without packages, whose only source is a suite at this system's Debian mirror. */
async function emptySystem(work: string, suite: Suite): Promise<string[]> {
  const targets = await output(
    "apt-get",
    "indextargets",
    "--no-release-info",
    "--format",
    "$(REPO_URI) $(RELEASE)",
  );
  const release = await output(
    "sh",
    "-c",
    '. /etc/os-release; [ "$ID" != debian ] || echo "$VERSION_CODENAME"',
  );
  const [sources, empty] = [join(work, "sources.list"), join(work, "empty")];
  await writeFile(
    sources,
    `deb [signed-by=${DEBIAN_KEYS}] ${mirrorOf(targets, release.trim())} ${suite.name} main\n`,
  );
  await writeFile(empty, "");
  return [
    `Dir::Etc::SourceList=${sources}`,
    "Dir::Etc::SourceParts=/dev/null",
    `Dir::Etc::Preferences=${empty}`,
    "Dir::Etc::PreferencesParts=/dev/null",
    `Dir::State::Status=${empty}`,
    `Dir::State::extended_states=${join(work, "extended_states")}`,
  ].map((option) => `--option=${option}`);
}

/** @param targets - One line per configured source: its address and its release. */
export function mirrorOf(targets: string, release: string): string {
  const sources = targets
    .trim()
    .split("\n")
    .map((line) => line.split(" "));
  const [mirror] = sources.find(([, name]) => name === release) ?? [];
  if (mirror === undefined) throw new Error("apt has no source for this system's Debian release.");
  return mirror;
}

/** @param record - The package's description by `apt-cache show`. */
export function requireMajor(suite: Suite, name: string, record: string): void {
  const version = /^Version: (?:\d+:)?(\S+)/m.exec(record)?.[1] ?? "no version";
  if (!version.startsWith(`${suite.major}.`))
    throw new Error(`Debian ${suite.name} now has ${name} ${version}, but ${suite.major} is expected.`);
}

async function output(command: string, ...args: string[]): Promise<string> {
  return (await promisify(execFile)(command, args)).stdout;
}
