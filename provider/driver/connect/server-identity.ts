import { isIP } from "node:net";
import { checkServerIdentity, type PeerCertificate } from "node:tls";
import { bareHost, type NetworkEndpoint } from "./endpoint";
import type { ClientTls } from "./tls-settings";

/** grpc-js always sends a server name, and Node.js refuses to send an IP address as one. No server has this name. */
const NAME_FOR_ADDRESS = "ip-address.invalid";

/** The name that a TLS handshake with a driver sends, and the check of the driver's certificate. */
export function serverIdentity(endpoint: NetworkEndpoint, tls: ClientTls) {
  const expected = tls.serverName ?? bareHost(endpoint);
  return {
    servername: isIP(expected) === 0 ? expected : NAME_FOR_ADDRESS,
    checkServerIdentity: (_sent: string, certificate: PeerCertificate) =>
      checkServerIdentity(expected, certificate),
  };
}
