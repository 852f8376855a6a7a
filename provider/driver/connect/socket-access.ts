import * as fs from "node:fs/promises";
import * as path from "node:path";
import type { Logger } from "../../util/logger";

const othersMayWrite = 0o002;
const othersMayEnter = 0o001;

/** Warns if the permissions of a socket and its parent folders let any local user call the driver (GRPC-092). */
export async function warnOfOpenSocket(log: Logger, socket: string, driverName: string): Promise<void> {
  const mode = await openMode(socket);
  if (mode === undefined) return;
  log.warn(
    "driver",
    driverName,
    `its socket ${socket} has mode ${mode}, so any local user can call the driver. Set mode 0660, ` +
      "or move the socket to a private folder.",
  );
}

/**
 * Do not use `statSync` on a socket. Node.js caches the file type, its module loader then stops resolving symbolic
 * links, and the next `require` loads a second copy of this package.
 */
async function openMode(socket: string): Promise<string | undefined> {
  try {
    const { mode } = await fs.stat(socket);
    if ((mode & othersMayWrite) === 0) return undefined;
    for (const folder of foldersAbove(await fs.realpath(socket))) {
      if (((await fs.stat(folder)).mode & othersMayEnter) === 0) return undefined;
    }
    return `0${(mode & 0o777).toString(8)}`;
  } catch {
    // The socket was just removed. The next call reports that.
    return undefined;
  }
}

function foldersAbove(file: string): string[] {
  const parent = path.dirname(file);
  return parent === file ? [] : [parent, ...foldersAbove(parent)];
}
