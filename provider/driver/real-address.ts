import * as fs from "node:fs";
import * as path from "node:path";

/**
 * Normalizes an endpoint for comparison. It includes the TLS server name, by which a gateway can route to
 * different drivers.
 */
export function realAddress(endpoint: string, serverName?: string): readonly string[] {
  const name = serverName?.toLowerCase();
  const socket = /^unix:\/\/(\/.*)$/.exec(endpoint)?.[1];
  if (socket !== undefined) return [`unix://${realPath(socket)}`, name ?? ""];
  const address = endpoint.replace(/^dns:\/\/\//, "").toLowerCase();
  return [address, name ?? address.replace(/:[0-9]+$/, "")];
}

/** Resolves symbolic links in the part of the path that exists. */
function realPath(name: string): string {
  try {
    return fs.realpathSync(name);
  } catch {
    const folder = path.dirname(name);
    return folder === name ? name : path.join(realPath(folder), path.basename(name));
  }
}
