import * as nodeTls from "node:tls";
import { status } from "@grpc/grpc-js";
import type { ConnectWait } from "./connect-wait";
import { ConnectFailure } from "./connect-failure";
import { bareHost, type NetworkEndpoint } from "./endpoint";
import { serverIdentity } from "./server-identity";
import type { ClientTls } from "./tls-settings";

/**
 * Waits for a successful TLS handshake. gRPC silently retries certificate errors until the timeout, whereas a
 * separate handshake fails immediately with OpenSSL's reason.
 *
 * @throws ConnectFailure on timeout or on a TLS error.
 */
export async function untilSecure(
  endpoint: NetworkEndpoint,
  tls: ClientTls,
  wait: ConnectWait,
): Promise<void> {
  let lastError = timedOut;
  for (;;) {
    const fault = await handshake(endpoint, tls, wait.left);
    if (fault === undefined) return;
    if (!isTransient(fault)) throw tlsFailure(endpoint, fault);
    // The last attempt often just times out, so keep the earlier, more specific error.
    if (fault !== timedOut) lastError = fault;
    // For a host with several addresses, Node's error has a code but no message.
    const why = lastError.message === "" ? (lastError.code ?? "") : lastError.message;
    if (wait.left === 0) {
      throw new ConnectFailure(
        "DriverUnreachable",
        `could not connect to ${endpoint.address} within ${wait.seconds} s: ${why}`,
      );
    }
    await wait.pause(`${why} (${endpoint.address})`);
  }
}

/** `reason` is OpenSSL's message without its error stack. */
type Fault = NodeJS.ErrnoException & { readonly reason?: string };

const timedOut: Fault = Object.assign(new Error("timed out"), { code: "ETIMEDOUT" });

/** The HTTP/2 preface with an empty SETTINGS frame (RFC 9113, section 3.4). */
const clientPreface = Buffer.concat([
  Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"),
  Buffer.from("000000040000000000", "hex"),
]);
/** Milliseconds before the preface is sent, so that a server's TLS alert arrives first. */
const prefaceDelay = 200;
/** Type of the server's first frame, and the offset of the type byte. */
const settingsFrame = { type: 4, at: 3 } as const;

/**
 * Connects and waits for the server's first bytes. In TLS 1.3, the client finishes the handshake before the server
 * has verified its certificate.
 */
function handshake(
  endpoint: NetworkEndpoint,
  tls: ClientTls,
  milliseconds: number,
): Promise<Fault | undefined> {
  return new Promise((resolve) => {
    const socket = nodeTls.connect({
      host: bareHost(endpoint),
      port: endpoint.port,
      secureContext: tls.context,
      ALPNProtocols: ["h2"],
      // Explicit, so that NODE_TLS_REJECT_UNAUTHORIZED cannot disable verification.
      rejectUnauthorized: true,
      ...serverIdentity(endpoint, tls),
    });
    const finish = (fault?: Fault): void => {
      clearTimeout(deadline);
      clearTimeout(greeting);
      socket.destroy();
      resolve(fault);
    };
    let greeting: NodeJS.Timeout | undefined;
    const deadline = setTimeout(() => {
      finish(timedOut);
    }, milliseconds);
    socket.once("secureConnect", () => {
      greeting = setTimeout(() => socket.write(clientPreface), prefaceDelay);
    });
    socket.once("data", (bytes: Buffer) => {
      finish(
        bytes[settingsFrame.at] === settingsFrame.type ? undefined : new Error("the response is not HTTP/2"),
      );
    });
    socket.on("error", finish);
    socket.once("close", () => {
      const when = socket.authorized
        ? " after the TLS handshake; the driver may not trust the client certificate"
        : "";
      finish(Object.assign(new Error(`the connection was closed${when}`), { code: "ECONNRESET" }));
    });
  });
}

const transientCodes = new Set([
  "EAI_AGAIN",
  "ECONNREFUSED",
  "ECONNRESET",
  "EHOSTUNREACH",
  "ENETUNREACH",
  "ENOTFOUND",
  "EPIPE",
  "ETIMEDOUT",
]);

function isTransient({ code }: Fault): boolean {
  return code !== undefined && transientCodes.has(code);
}

const validityErrors = new Set(["CERT_HAS_EXPIRED", "CERT_NOT_YET_VALID", "CERT_REVOKED"]);
const distrusted = /^(UNABLE_TO_|DEPTH_ZERO_|SELF_SIGNED_|CERT_)/;
/** Alerts for a missing or untrusted client certificate. */
const clientRefused = /ALERT_(\w*CERTIFICATE|UNKNOWN_CA|HANDSHAKE_FAILURE)/;

function tlsFailure(
  { address, host }: NetworkEndpoint,
  { code = "", reason, message }: Fault,
): ConnectFailure {
  const failure = (what: string, hint: string): ConnectFailure =>
    new ConnectFailure("DriverTlsFailed", `${what}: ${reason ?? message}`, {
      code: status.UNAUTHENTICATED,
      hint,
    });
  const refused = `the certificate of the driver at ${address} was rejected`;
  if (validityErrors.has(code)) return failure(refused, "Renew the driver's certificate.");
  if (distrusted.test(code)) {
    return failure(refused, "Set tls.ca or tls.caFile to the CA certificate that signed it.");
  }
  if (code === "ERR_TLS_CERT_ALTNAME_INVALID") {
    return failure(refused, `If ${host} is the right host, set tls.serverName to a name in the certificate.`);
  }
  if (clientRefused.test(code)) {
    return failure(
      `the driver at ${address} refused the connection`,
      "Set tls.cert and tls.key (or certFile and keyFile) to a client certificate that the driver trusts.",
    );
  }
  return failure(`TLS with ${address} failed`, "Check that the endpoint serves gRPC over TLS.");
}
