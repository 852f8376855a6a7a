import * as fs from "node:fs";
import * as net from "node:net";
import * as os from "node:os";
import { basename, dirname, join, resolve } from "node:path";
import { CosiError } from "../../util/errors";

export interface SocketEndpoint {
  readonly kind: "socket";
  /** Such as `unix:///run/cosi/cosi.sock`. For a socket that we created, the Pod or the command that it leads to. */
  readonly address: string;
  /** The socket's absolute path. */
  readonly path: string;
}

export interface NetworkEndpoint {
  readonly kind: "network";
  /** Such as `dns:///cosi.example.com:443` or `localhost:9000`. */
  readonly address: string;
  /** An IPv6 address is in brackets. */
  readonly host: string;
  readonly port: number;
}

export type Endpoint = SocketEndpoint | NetworkEndpoint;

/** The kernel's limit. Node silently truncates longer paths. */
export const maximumSocketPathBytes = os.platform() === "darwin" ? 103 : 107;

/** Creates a private folder and returns a socket path in it. Falls back to /tmp if TMPDIR is too long. */
export function createSocketPath(name = "driver.sock"): string {
  const parent = resolve(os.tmpdir());
  const fits = Buffer.byteLength(join(parent, "cosi-XXXXXX", name)) <= maximumSocketPathBytes;
  return join(fs.mkdtempSync(join(fits ? parent : "/tmp", "cosi-")), name);
}

/** Removes the temporary path of a socket that we created from an error of Node or gRPC. */
export function withoutOwnSocket(text: string, endpoint: Endpoint): string {
  if (endpoint.kind !== "socket" || endpoint.address.startsWith("unix:")) return text;
  return [",remote_addr=", " ", ""].reduce(
    (rest, before) => rest.replaceAll(before + endpoint.path, ""),
    text,
  );
}

interface EndpointRules {
  /** Allows plain text to loopback, and endpoints of the form `host:port`. */
  readonly plainTextToLoopback: boolean;
}

const tlsOnly: EndpointRules = { plainTextToLoopback: false };

function endpointFormat({ plainTextToLoopback }: EndpointRules): string {
  return plainTextToLoopback
    ? "unix:///<absolute path>.sock, localhost:<port>, or dns:///<host>:<port> with tls"
    : "unix:///<absolute path>.sock, or dns:///<host>:<port> with tls";
}

const hostAndPort = /^([A-Za-z0-9._-]+|\[[0-9A-Fa-f:.]+\]):([0-9]{1,5})$/;
const highestPort = 65_535;

/**
 * Source: COSI specification, COSI_ENDPOINT. `dns:///` is an extension (GRPC-085), and some contracts accept
 * `host:port` (K07-005).
 *
 * @throws CosiError if the address is invalid.
 */
export function parseEndpoint(address: string, rules: EndpointRules = tlsOnly): Endpoint {
  if (address.startsWith("dns:")) return parseNetworkEndpoint(address, rules);
  const [, host, digits] = (rules.plainTextToLoopback ? hostAndPort.exec(address) : null) ?? [];
  if (host !== undefined && digits !== undefined) return networkEndpoint(address, host, digits, rules);
  return parseSocketEndpoint(address, rules);
}

export function parseSocketEndpoint(address: string, rules: EndpointRules = tlsOnly): SocketEndpoint {
  if (!address.startsWith("unix://")) throw invalidEndpoint(address, "is not a UNIX domain socket", rules);
  const path = address.slice("unix://".length);
  if (!path.startsWith("/")) throw invalidEndpoint(address, "has no absolute path", rules);
  if (!path.endsWith(".sock")) throw invalidEndpoint(address, "does not end in .sock", rules);
  const bytes = Buffer.byteLength(path);
  if (bytes > maximumSocketPathBytes) {
    const rule = `has a path of ${bytes} bytes, but the limit is ${maximumSocketPathBytes}`;
    throw invalidEndpoint(address, rule, rules);
  }
  return { kind: "socket", address, path };
}

function parseNetworkEndpoint(address: string, rules: EndpointRules): NetworkEndpoint {
  if (!address.startsWith("dns:///")) throw invalidEndpoint(address, "does not begin with dns:///", rules);
  const [, host, digits] = hostAndPort.exec(address.slice("dns:///".length)) ?? [];
  if (host === undefined || digits === undefined)
    throw invalidEndpoint(address, "has no host and port", rules);
  return networkEndpoint(address, host, digits, rules);
}

function networkEndpoint(
  address: string,
  host: string,
  digits: string,
  rules: EndpointRules,
): NetworkEndpoint {
  const port = Number(digits);
  if (port < 1 || port > highestPort)
    throw invalidEndpoint(address, `has a port outside 1 to ${highestPort}`, rules);
  return { kind: "network", address, host, port };
}

function invalidEndpoint(address: string, rule: string, rules: EndpointRules): Error {
  const advice = /^https?:\/\//i.test(address)
    ? "For the URL of an S3 store, use s3: { endpoint } instead. For a driver, use"
    : "Use";
  return new CosiError(
    "InvalidArgument",
    `driver endpoint ${JSON.stringify(address)} ${rule}. ${advice} ${endpointFormat(rules)}`,
  );
}

/** The host, without the brackets of an IPv6 address. */
export function bareHost({ host }: NetworkEndpoint): string {
  return host.replace(/^\[|\]$/g, "");
}

/** True for a loopback address or `localhost` (RFC 6761). */
export function isLoopback({ host }: NetworkEndpoint): boolean {
  return (
    host.toLowerCase() === "localhost" || host === "[::1]" || (net.isIPv4(host) && host.startsWith("127."))
  );
}

/** Rejects a network endpoint without TLS, except on loopback if the contract allows it (GRPC-085). */
export function requireTls(
  endpoint: Endpoint,
  tls: object | undefined,
  rules: EndpointRules = tlsOnly,
): void {
  if (endpoint.kind === "socket" || tls !== undefined) return;
  if (rules.plainTextToLoopback && isLoopback(endpoint)) return;
  throw invalidEndpoint(endpoint.address, "is a network address and requires the tls input", rules);
}

/**
 * Normalizes an endpoint for comparison. It includes the TLS server name, by which a gateway can route to
 * different drivers.
 */
export function normalizeEndpoint(endpoint: string, serverName?: string): readonly string[] {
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
    const folder = dirname(name);
    return folder === name ? name : join(realPath(folder), basename(name));
  }
}
