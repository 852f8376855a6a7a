import * as net from "node:net";
import * as nodeTls from "node:tls";
import { status } from "@grpc/grpc-js";
import type { ConnectWait } from "./connect-wait";
import { ConnectFailure } from "./connect-failure";
import type { NetworkEndpoint } from "./endpoint";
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
  let said = noAnswer;
  for (;;) {
    const fault = await handshake(endpoint, tls, wait.left);
    if (fault === undefined) return;
    if (!isPassing(fault)) throw tlsFailure(endpoint, fault);
    // The last attempt often just times out, so keep the earlier, more specific error.
    if (fault !== noAnswer) said = fault;
    if (wait.left === 0) {
      // For a host with several addresses, Node's error has a code but no message.
      const why = said.message === "" ? (said.code ?? "") : said.message;
      throw new ConnectFailure(`nobody answered at ${endpoint.address} within ${wait.seconds} s: ${why}`);
    }
    await wait.pause(`driver at ${endpoint.address}`);
  }
}

/** `reason` is OpenSSL's message without its error stack. */
type Fault = NodeJS.ErrnoException & { readonly reason?: string };

const noAnswer: Fault = Object.assign(new Error("no answer"), { code: "ETIMEDOUT" });

/** The HTTP/2 preface with an empty SETTINGS frame (RFC 9113, section 3.4). */
const clientPreface = Buffer.concat([
  Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"),
  Buffer.from("000000040000000000", "hex"),
]);
/** Milliseconds before the preface is sent, so that a server's TLS alert arrives first. */
const politeness = 200;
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
    const host = bare(endpoint.host);
    const servername = tls.serverName ?? (net.isIP(host) === 0 ? host : undefined);
    const socket = nodeTls.connect({
      host,
      port: endpoint.port,
      secureContext: tls.context,
      ALPNProtocols: ["h2"],
      // Explicit, so that NODE_TLS_REJECT_UNAUTHORIZED cannot disable verification.
      rejectUnauthorized: true,
      ...(servername === undefined ? {} : { servername }),
    });
    const end = (fault?: Fault): void => {
      clearTimeout(deadline);
      clearTimeout(greeting);
      socket.destroy();
      resolve(fault);
    };
    let greeting: NodeJS.Timeout | undefined;
    const deadline = setTimeout(() => {
      end(noAnswer);
    }, milliseconds);
    socket.once("secureConnect", () => {
      greeting = setTimeout(() => socket.write(clientPreface), politeness);
    });
    socket.once("data", (bytes: Buffer) => {
      end(bytes[settingsFrame.at] === settingsFrame.type ? undefined : new Error("the answer is not HTTP/2"));
    });
    socket.on("error", end);
    socket.once("close", () => {
      const when = socket.authorized
        ? " after the TLS handshake, as by a driver that does not trust the client"
        : "";
      end(Object.assign(new Error(`the connection was closed${when}`), { code: "ECONNRESET" }));
    });
  });
}

function bare(host: string): string {
  return host.replace(/^\[|\]$/g, "");
}

const passing = new Set([
  "EAI_AGAIN",
  "ECONNREFUSED",
  "ECONNRESET",
  "EHOSTUNREACH",
  "ENETUNREACH",
  "ENOTFOUND",
  "EPIPE",
  "ETIMEDOUT",
]);

function isPassing({ code }: Fault): boolean {
  return code !== undefined && passing.has(code);
}

const outOfTime = new Set(["CERT_HAS_EXPIRED", "CERT_NOT_YET_VALID", "CERT_REVOKED"]);
const distrusted = /^(UNABLE_TO_|DEPTH_ZERO_|SELF_SIGNED_|CERT_)/;
/** Alerts for a missing or untrusted client certificate. */
const clientRefused = /ALERT_(\w*CERTIFICATE|UNKNOWN_CA|HANDSHAKE_FAILURE)/;

function tlsFailure(
  { address, host }: NetworkEndpoint,
  { code = "", reason, message }: Fault,
): ConnectFailure {
  const failure = (what: string, next: string): ConnectFailure =>
    new ConnectFailure(`${what}: ${reason ?? message}`, { code: status.UNAUTHENTICATED, next });
  const refused = `the certificate of the driver at ${address} is refused`;
  if (outOfTime.has(code)) return failure(refused, "renew the driver's certificate");
  if (distrusted.test(code)) {
    return failure(
      refused,
      "set ca or caFile in tls of the Driver to the certificate of the authority that signed it",
    );
  }
  if (code === "ERR_TLS_CERT_ALTNAME_INVALID") {
    return failure(
      refused,
      `set serverName in tls of the Driver to a name in the certificate, if ${host} is right`,
    );
  }
  if (clientRefused.test(code)) {
    return failure(
      `the driver at ${address} refused the connection`,
      "set cert and key (or certFile and keyFile) in tls of the Driver to a client certificate that the driver trusts",
    );
  }
  return failure(`TLS with ${address} failed`, "check that a driver with TLS listens there");
}
