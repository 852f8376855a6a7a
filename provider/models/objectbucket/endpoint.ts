import { namespaceProblem } from "../../kubernetes/names";
import { CosiError } from "../../util/errors";
import { objectStoreOf } from "./class-parameters";

export interface BucketEndpoint {
  /** Without scheme and port. An IPv6 address includes its brackets. */
  readonly host: string;
  readonly port: number;
  readonly ssl: boolean;
  /** Omits the scheme's default port. */
  readonly url: string;
}

const advice = "Use only scheme, host and port, such as https://s3.example.com:8443";

/** Implies TLS if the endpoint has no scheme. */
const tlsPort = "443";

/** OBC-049, OBC-050. The message omits user, password and query, which may be secret. */
export function endpointProblem(text: string): string | undefined {
  const parsed = parse(text);
  return typeof parsed === "string" ? parsed : undefined;
}

/** OBC-049: parses `<host>`, `<host>:<port>` or an HTTP(S) URL. */
export function endpointOf(text: string): BucketEndpoint {
  const parsed = parse(text);
  if (typeof parsed === "string") throw new CosiError("InvalidArgument", `endpoint ${parsed}`);
  return parsed;
}

/** OBC-051: Rook's Service for the object store, if the class names a valid store and namespace. */
export function inClusterEndpoint(parameters: Readonly<Record<string, string>>): string | undefined {
  const { name, namespace } = objectStoreOf(parameters);
  if (name === undefined || namespace === undefined) return undefined;
  const service = `rook-ceph-rgw-${name}`;
  // Service names follow the same rule as namespace names.
  if (namespaceProblem(service) !== undefined || namespaceProblem(namespace) !== undefined) return undefined;
  return `http://${service}.${namespace}.svc:80`;
}

/** Returns a string if the endpoint is invalid. */
function parse(text: string): BucketEndpoint | string {
  if (text === "") return `is empty. ${advice}`;
  const hasScheme = text.includes("://");
  const asUrl = hasScheme ? text : `http://${text}`;
  if (!URL.canParse(asUrl)) return `is neither a URL nor host:port. ${advice}`;
  const { protocol, hostname, port, username, password, pathname, search, hash } = new URL(asUrl);
  if (protocol !== "http:" && protocol !== "https:") {
    return `has the scheme ${JSON.stringify(protocol.slice(0, -1))} instead of http or https. ${advice}`;
  }
  if (username !== "" || password !== "") return `has a user or a password. ${advice}`;
  if (search !== "" || hash !== "") {
    return `has a query or a fragment. ${advice}`;
  }
  if (pathname !== "/") {
    return `has the path ${JSON.stringify(pathname)}. ${advice}`;
  }
  if (port === "0") return `has the port 0. ${advice}`;
  const ssl = protocol === "https:" || (!hasScheme && port === tlsPort);
  const { origin } = new URL(`${ssl ? "https" : "http"}://${hostname}${port === "" ? "" : `:${port}`}`);
  return { host: hostname, port: port === "" ? (ssl ? 443 : 80) : Number(port), ssl, url: origin };
}
