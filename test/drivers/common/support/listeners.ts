import { readFileSync, readdirSync, readlinkSync } from "node:fs";

/** The socket state in the kernel's tables. */
const LISTEN = "0A";

/** Lists a process's listening TCP sockets, as kernel table rows, and the paths of its open files. */
export function openHandlesOf(pid: number): {
  readonly sockets: number;
  readonly listeners: readonly string[];
  readonly files: readonly string[];
} {
  const targets = readdirSync(`/proc/${pid}/fd`).map((fd) => readlinkOrNothing(`/proc/${pid}/fd/${fd}`));
  const sockets = targets
    .map((target) => /^socket:\[(\d+)\]$/.exec(target)?.[1])
    .filter((inode) => inode !== undefined);
  const listeners = ["tcp", "tcp6"]
    .flatMap((table) => readFileSync(`/proc/${pid}/net/${table}`, "utf8").split("\n").slice(1))
    .filter((line) => {
      const columns = line.trim().split(/\s+/);
      return columns[3] === LISTEN && sockets.includes(columns[9] ?? "");
    });
  const files = targets.filter((target) => target.startsWith("/") && !target.startsWith("/dev/"));
  return { sockets: sockets.length, listeners, files };
}

/** Reads a link, tolerating one that has since been removed. */
function readlinkOrNothing(path: string): string {
  try {
    return readlinkSync(path);
  } catch {
    return "";
  }
}
