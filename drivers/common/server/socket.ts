import { lstatSync, renameSync, unlinkSync } from "node:fs";
import { access, constants } from "node:fs/promises";
import { createConnection } from "node:net";
import { dirname } from "node:path";
import { errorText } from "../../../provider/util/error-text";
import { ConfigError } from "../environment";
import type { SocketConfig } from "./socket-config";

/** Removes a stale socket file. @throws ConfigError if the path is in use, unwritable or not a socket. */
export async function claimSocketPath({ path, variable }: SocketConfig): Promise<void> {
  const folder = dirname(path);
  await access(folder, constants.W_OK | constants.X_OK).catch((error: unknown) => {
    throw new ConfigError(variable, `cannot create a socket in "${folder}" (${errorText(error)})`);
  });
  const found = lstatSync(path, { throwIfNoEntry: false });
  if (found === undefined) {
    return;
  }
  if (!found.isSocket()) {
    throw new ConfigError(variable, `"${path}" exists and is not a socket; remove it or use another path`);
  }
  if (await isListening(path)) {
    throw new ConfigError(variable, `another process listens on "${path}"; stop it or use another path`);
  }
  unlinkSync(path);
}

/** The device and inode of the file at a path. */
export function socketFile(path: string): string | undefined {
  const found = lstatSync(path, { throwIfNoEntry: false, bigint: true });
  return found && `${found.dev}:${found.ino}`;
}

/**
 * Node unlinks the socket path on close. If another driver has taken over the path, moves its socket aside meanwhile.
 *
 * @param own - the result of {@link socketFile} after the bind.
 */
export function preservingForeignSocket<T>(path: string, own: string | undefined, close: () => T): T {
  const found = socketFile(path);
  if (found === undefined || found === own) return close();
  const aside = `${path}.${process.pid}`;
  renameSync(path, aside);
  try {
    return close();
  } finally {
    renameSync(aside, path);
  }
}

/** True unless the connection is refused. */
function isListening(path: string): Promise<boolean> {
  return new Promise((resolve) => {
    const connection = createConnection(path);
    connection.once("connect", () => {
      connection.destroy();
      resolve(true);
    });
    connection.once("error", (error: NodeJS.ErrnoException) => {
      resolve(error.code !== "ECONNREFUSED");
    });
  });
}
