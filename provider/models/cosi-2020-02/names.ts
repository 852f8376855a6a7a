import type { ObjectIdentity } from "../cosi-proposals/objects";
import type { ApiProtocol } from "../cosi-proposals/protocols";

/** K02-051: protocol names are case-insensitive. */
export function supports(supportedProtocols: readonly string[], protocol: ApiProtocol): boolean {
  return supportedProtocols.some((known) => known.toLowerCase() === protocol.toLowerCase());
}
export type BucketName = ObjectIdentity;
