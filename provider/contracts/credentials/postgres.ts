// The credentials of the bundled PostgreSQL driver: libpq's variables, and the same as URLs.

/** How clients reach a server. */
export interface PostgresClient {
  readonly host: string;
  readonly port: number | string;
  readonly sslMode: string;
  /** PEM certificates of the server's certificate authorities. */
  readonly caCertificates?: string | undefined;
  /** Path of the CA file in the client's file system, or `system`. */
  readonly sslRootCert?: string | undefined;
}

export interface PostgresLogin extends PostgresClient {
  readonly database: string;
  readonly user: string;
  readonly password: string;
  /** The role that survives rotations. */
  readonly role?: string | undefined;
}

export const caKey = "ca.crt";

export function loginVariables(login: PostgresLogin): Record<string, string> {
  const { host, port, database, user, password, sslMode, sslRootCert, caCertificates } = login;
  const userInfo = [user, password].map(encodeURIComponent).join(":");
  const url = `postgresql://${userInfo}@${hostInUrl(host)}:${port}/${pathInUrl(database)}?sslmode=${sslMode}`;
  return {
    PGHOST: host,
    PGPORT: `${port}`,
    PGDATABASE: database,
    PGUSER: user,
    PGPASSWORD: password,
    PGSSLMODE: sslMode,
    DATABASE_URL: withRootCert(url, sslRootCert),
    ...(login.role === undefined ? {} : { DATABASE_ROLE: login.role }),
    ...(sslRootCert === undefined ? {} : { PGSSLROOTCERT: sslRootCert }),
    ...(caCertificates === undefined || sslMode === "disable" ? {} : { [caKey]: caCertificates }),
  };
}

/** The inverse of {@link loginVariables}. Returns `undefined` if a variable is missing. */
export function readPostgresLogin(variables: Readonly<Record<string, string>>): PostgresLogin | undefined {
  const { PGHOST: host, PGPORT: port, PGDATABASE: database, PGUSER: user, PGPASSWORD: password } = variables;
  const {
    PGSSLMODE: sslMode,
    PGSSLROOTCERT: sslRootCert,
    [caKey]: caCertificates,
    DATABASE_ROLE: role,
  } = variables;
  if (!host || !port || !database || !user || !password || !sslMode) return undefined;
  return { host, port, database, user, password, sslMode, sslRootCert, caCertificates, role };
}

/** Sets the CA file of a URL. node-postgres and pgJDBC would read `system` as a file name. */
export function withRootCert(url: string, sslRootCert = "system"): string {
  if (sslRootCert === "system") return url;
  const [address, query] = url.split("?");
  const others = query?.split("&").filter((parameter) => !parameter.startsWith("sslrootcert=")) ?? [];
  return `${address}?${[...others, `sslrootcert=${encodeURIComponent(sslRootCert)}`].join("&")}`;
}

/** The URL for pgJDBC, which reads no variables. Returns `undefined` for a socket directory, which it cannot use. */
export function jdbcUrl(login: PostgresLogin): string | undefined {
  const { host, port, database, user, password, sslMode, sslRootCert = "system" } = login;
  if (host.startsWith("/")) return undefined;
  const query = new URLSearchParams({ user, password, sslmode: sslMode });
  if (sslRootCert !== "system") query.set("sslrootcert", sslRootCert);
  // The default factory reads ~/.postgresql/root.crt instead of Java's trust store.
  else if (sslMode === "verify-full") query.set("sslfactory", "org.postgresql.ssl.DefaultJavaSSLFactory");
  return `jdbc:postgresql://${hostInUrl(host)}:${port}/${encodeURIComponent(database)}?${query.toString()}`;
}

/** The certificates of a PEM file. It may also contain a private key, which clients must not receive. */
export function certificatesIn(pem = ""): string | undefined {
  const certificates = pem.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g);
  return certificates === null ? undefined : `${certificates.join("\n")}\n`;
}

/** Brackets an IPv6 address and encodes its zone (RFC 6874), or encodes a socket directory. */
function hostInUrl(host: string): string {
  return host.includes(":") && !host.startsWith("/")
    ? `[${host.replace("%", "%25")}]`
    : encodeURIComponent(host);
}

/** Leaves characters that are valid in a path unencoded, because `pg` does not decode them. */
function pathInUrl(database: string): string {
  return encodeURIComponent(database).replaceAll(/%(?:24|26|2B|2C|3A|3B|3D|40)/g, decodeURIComponent);
}
