import { execFile } from "node:child_process";
import { readlink, writeFile } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";

import { ToolUnavailableError } from "../../toolchain/provide-tool";
import { startProcess, type ManagedProcess } from "../managed-process";

/** The first of 65536 IDs that neither useradd nor systemd assigns. */
const UNASSIGNED_ID = 0x7000_0000;

/**
 * The host's user behind the node's root, if that is not the current user. It is never the host's root, so the kernel
 * denies the node every change to the host.
 */
export const nodeOwner = process.getuid?.() === 0 ? { uid: UNASSIGNED_ID, gid: UNASSIGNED_ID } : undefined;

/** When the first process exits, the kernel ends all others and releases their mounts and network devices. */
const NAMESPACES = [
  "--net",
  "--mount",
  "--cgroup",
  "--uts",
  "--ipc",
  "--pid",
  "--mount-proc",
  "--kill-child",
];

/** Another user than root gets its IDs from /etc/subuid, through `newuidmap`. */
const SUBORDINATE_IDS = ["--map-auto", "--map-root-user"];

const AFTER_MAPPING = 'until grep -q . /proc/self/gid_map; do sleep 0.05; done; exec "$@"';

export const SYSTEM_PATH = "/usr/sbin:/usr/bin:/sbin:/bin";

/** @throws ToolUnavailableError with the reason if this platform or user cannot create the node's namespaces. */
export async function requireNamespaces(): Promise<void> {
  const tool = { name: "user namespaces", remedy: "allow them on Linux, and install uidmap" };
  if (process.platform !== "linux") throw new ToolUnavailableError(tool, "The local node needs Linux.");
  const mapping = nodeOwner === undefined ? SUBORDINATE_IDS : ["--map-root-user"];
  const probe = ["mount", "-t", "sysfs", "-o", "ro", "sysfs", "/sys"];
  try {
    const options = { ...nodeOwner, cwd: "/", env: { PATH: SYSTEM_PATH } };
    await promisify(execFile)("unshare", [...mapping, ...NAMESPACES, ...probe], options);
  } catch (error) {
    throw new ToolUnavailableError(
      tool,
      "The local node needs unprivileged user namespaces and util-linux 2.38. A user other than root also needs " +
        `newuidmap and entries in /etc/subuid and /etc/subgid.\n${error instanceof Error ? error.message : String(error)}`,
      { cause: error },
    );
  }
}

/** Runs a shell script in `folder`, as the root and first process of new namespaces. */
export async function startInNamespaces(folder: string, script: string): Promise<ManagedProcess> {
  const mapping =
    nodeOwner === undefined ? SUBORDINATE_IDS : ["--user", "sh", "-c", AFTER_MAPPING, "sh", "unshare"];
  const started = await startProcess({
    name: "node",
    command: "unshare",
    args: [...mapping, ...NAMESPACES, "sh", "-ec", script],
    cwd: folder,
    env: { PATH: SYSTEM_PATH },
    identity: nodeOwner,
    folder,
    stopSignal: "SIGKILL",
  });
  try {
    if (nodeOwner !== undefined) await mapIds(started.pid);
    return started;
  } catch (error) {
    await started.stop();
    throw error;
  }
}

async function mapIds(pid: number): Promise<void> {
  const own = await readlink("/proc/self/ns/user");
  while ((await readlink(`/proc/${pid}/ns/user`)) === own) await sleep(10);
  for (const map of ["uid_map", "gid_map"])
    await writeFile(`/proc/${pid}/${map}`, `0 ${UNASSIGNED_ID} 65536`);
}
