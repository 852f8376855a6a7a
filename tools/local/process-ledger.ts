import { randomBytes } from "node:crypto";
import { appendFileSync, mkdirSync, rmSync } from "node:fs";
import { readFile, readdir, rm } from "node:fs/promises";
import { basename, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import {
  identityOf,
  isRunning,
  ownHost,
  ownIdentity,
  type ProcessIdentity,
} from "../setup/process-identity.mjs";
import { cacheFolder } from "../toolchain/cache-folder";

/** A sweep deletes only folders with this prefix. */
export const RUN_FOLDER_PREFIX = "pulumi-cosi-";

const TERM_BOUND_MS = 2_000;
const POLL_MS = 50;

/**
 * An on-disk record of this run's child processes and temporary folders. If the run is killed, a later run uses it to
 * clean up.
 */
export interface Ledger {
  /** Records a process group leader, unless it has already exited. */
  recordProcess(name: string, pid: number): void;
  /** Records a folder, whose name begins with {@link RUN_FOLDER_PREFIX}. */
  recordFolder(path: string): void;
}

type Entry =
  | { readonly kind: "owner"; readonly identity: ProcessIdentity }
  | { readonly kind: "process"; readonly name: string; readonly identity: ProcessIdentity }
  | { readonly kind: "folder"; readonly path: string };

let opened: Promise<Ledger> | undefined;

/** Returns this process's ledger. The first call cleans up after dead runs. */
export function openLedger(): Promise<Ledger> {
  opened ??= (async () => {
    const folder = join(cacheFolder(), "run");
    await sweepLedgers(folder);
    return createLedger(folder);
  })();
  return opened;
}

/**
 * Creates a ledger. On exit, the recorded processes are stopped, and the folders and the ledger are deleted.
 *
 * @param folder - Holds the ledgers of all runs.
 */
function createLedger(folder: string): Ledger {
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  const owner = ownIdentity();
  const file = join(folder, `${owner.pid}-${randomBytes(4).toString("hex")}.jsonl`);
  const entries: Entry[] = [];
  const add = (entry: Entry) => {
    entries.push(entry);
    appendFileSync(file, `${JSON.stringify(entry)}\n`, { mode: 0o600 });
  };
  add({ kind: "owner", identity: owner });
  process.once("exit", () => {
    for (const entry of entries) if (entry.kind === "process") signal(entry.identity, "SIGKILL");
    for (const entry of entries)
      if (entry.kind === "folder") rmSync(entry.path, { recursive: true, force: true });
    rmSync(file, { force: true });
  });
  return {
    recordProcess: (name, pid) => {
      const identity = identityOf(pid);
      if (identity !== undefined) add({ kind: "process", name, identity });
    },
    recordFolder: (path) => {
      add({ kind: "folder", path });
    },
  };
}

/**
 * Stops the processes and deletes the folders of dead runs. A process must match the recorded pid and start time.
 * Ledgers of other machines or containers are ignored.
 *
 * @param folder - Holds the ledgers of all runs.
 * @returns the names of the stopped processes.
 */
export async function sweepLedgers(folder: string): Promise<string[]> {
  const ended: string[] = [];
  const files = await readdir(folder).catch(() => []);
  for (const name of files.filter((file) => file.endsWith(".jsonl"))) {
    const file = join(folder, name);
    const entries = await readEntries(file);
    const owner = entries.find((entry) => entry.kind === "owner")?.identity;
    if (owner?.host !== ownHost() || isRunning(owner)) continue;
    const orphans = entries
      .filter((entry) => entry.kind === "process")
      .filter((entry) => isRunning(entry.identity));
    await Promise.all(orphans.map((orphan) => stopProcess(orphan.identity)));
    ended.push(...orphans.map((orphan) => orphan.name));
    for (const entry of entries) {
      if (entry.kind !== "folder" || !basename(entry.path).startsWith(RUN_FOLDER_PREFIX)) continue;
      await rm(entry.path, { recursive: true, force: true });
    }
    await rm(file, { force: true });
  }
  return ended;
}

async function stopProcess(identity: ProcessIdentity): Promise<void> {
  signal(identity, "SIGTERM");
  const bound = Date.now() + TERM_BOUND_MS;
  while (isRunning(identity) && Date.now() < bound) await sleep(POLL_MS);
  signal(identity, "SIGKILL");
  // Wait for the exit before its folders are deleted.
  while (isRunning(identity) && Date.now() < bound + TERM_BOUND_MS) await sleep(POLL_MS);
}

/** Signals the process group, unless the pid was reused. */
function signal(identity: ProcessIdentity, name: NodeJS.Signals): void {
  if (!isRunning(identity)) return;
  try {
    process.kill(-identity.pid, name);
  } catch {
    // It has already exited.
  }
}

async function readEntries(file: string): Promise<Entry[]> {
  const text = await readFile(file, "utf8").catch(() => "");
  return text.split("\n").flatMap((line) => {
    const entry = parseEntry(line);
    return entry === undefined ? [] : [entry];
  });
}

/** Ignores a truncated line, which a killed run can leave. */
function parseEntry(line: string): Entry | undefined {
  let entry: unknown;
  try {
    entry = JSON.parse(line);
  } catch {
    return undefined;
  }
  if (entry === null || typeof entry !== "object" || !("kind" in entry)) return undefined;
  if (entry.kind === "folder" && "path" in entry && typeof entry.path === "string") {
    return { kind: "folder", path: entry.path };
  }
  const identity = "identity" in entry ? parseIdentity(entry.identity) : undefined;
  if (identity === undefined) return undefined;
  if (entry.kind === "owner") return { kind: "owner", identity };
  if (entry.kind === "process" && "name" in entry && typeof entry.name === "string") {
    return { kind: "process", name: entry.name, identity };
  }
  return undefined;
}

function parseIdentity(value: unknown): ProcessIdentity | undefined {
  if (value === null || typeof value !== "object") return undefined;
  if (!("pid" in value) || typeof value.pid !== "number" || value.pid <= 1) return undefined;
  if (!("started" in value) || typeof value.started !== "string") return undefined;
  if (!("host" in value) || typeof value.host !== "string") return undefined;
  return { pid: value.pid, started: value.started, host: value.host };
}
