// The connection settings that `deployment-driver-postgres` accepts. Previews apply the same rules.
import { isIPv6 } from "node:net";

/** libpq's modes, without `allow` and `prefer`, which silently fall back to plain text. */
export const sslModes = ["disable", "require", "verify-ca", "verify-full"] as const;

export const clientSslModes = ["allow", "prefer", ...sslModes] as const;

export const hostFormat = "a single host name, address or socket directory, without a port";

/** libpq's host lists are rejected, because a deployment must be on one known server. */
export function isHost(host: string): boolean {
  const [, address = ""] = /^([^%]+)(%[\w.-]+)?$/.exec(host) ?? [];
  return /^(\/[^,]*|[\w.-]+)$/.test(host) || isIPv6(address);
}
