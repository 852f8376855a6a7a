/** The causes of failed connections, by Node's error code. */
const CAUSES: ReadonlyMap<unknown, string> = new Map([
  ["ECONNREFUSED", "connection refused"],
  ["ECONNRESET", "connection reset"],
  ["EPIPE", "connection closed"],
  ["ETIMEDOUT", "connection timed out"],
  ["ENOTFOUND", "host not found"],
  ["EAI_AGAIN", "DNS lookup failed"],
  ["EHOSTUNREACH", "host unreachable"],
  ["ENETUNREACH", "network unreachable"],
]);

/**
 * Describes a failed connection with its cause and address first, because Pulumi cuts progress lines short. Returns
 * undefined for any other error.
 *
 * @param endpoint - the configured address. The error's own may be that of a proxy, and is added if it differs.
 */
export function describeConnectionError(error: unknown, endpoint?: string): string | undefined {
  if (!(error instanceof Error)) return undefined;
  const code: unknown = Reflect.get(error, "code");
  const cause = CAUSES.get(code);
  if (cause === undefined) return undefined;
  // For a host with several addresses, Node reports one error for each.
  const first: unknown = error instanceof AggregateError ? error.errors[0] : error;
  const { hostname, address, port } = (first ?? {}) as { hostname?: string; address?: string; port?: number };
  // Without a port, the address is the path of a forwarding socket, which means nothing to the user.
  const host = address?.includes(":") === true ? `[${address}]` : address;
  const tried = hostname ?? (host === undefined || port === undefined ? undefined : `${host}:${port}`);
  const where = endpoint ?? tried;
  const other = tried === undefined || where?.includes(tried) === true ? "" : ` ${tried}`;
  return `${cause}${where === undefined ? "" : ` at ${where}`} (${String(code)}${other})`;
}
