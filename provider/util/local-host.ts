import { BlockList, isIP } from "node:net";

/** A connection to the unspecified address reaches the caller's own machine too. */
const local = new BlockList();
local.addSubnet("127.0.0.0", 8);
local.addAddress("0.0.0.0");
local.addAddress("::1", "ipv6");
local.addAddress("::", "ipv6");

/** True if a host name, an IP address or the folder of a Unix socket means the machine that uses it. */
export function isLocalHost(host: string): boolean {
  const bare = host.replace(/^\[(.*)\]$/, "$1");
  const version = isIP(bare);
  if (version !== 0) return local.check(bare, version === 4 ? "ipv4" : "ipv6");
  return bare.startsWith("/") || /(^|\.)localhost\.?$/i.test(bare);
}
