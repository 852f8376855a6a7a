import type { CredentialDetails } from "../../../../gen/deployment.v1alpha1/deployment/v1alpha1/deployment";
import type { ClientConfig } from "../../config";
import type { Grant } from "../../core/accounts";

/** The contract's limit for the keys and values of a map. */
const MAX_SECRETS_BYTES = 4096;

/** Returns the credentials as libpq variables and as a URL. */
export function postgresCredentials(
  { host, port, sslMode, caCertificates, sslRootCert }: ClientConfig,
  database: string,
  { accountId, password }: Grant,
): CredentialDetails {
  const [user, secret] = [accountId, password].map(encodeURIComponent);
  // `pg` would read "system" in a URL as a file name.
  const rootCert =
    sslRootCert === undefined || sslRootCert === "system"
      ? ""
      : `&sslrootcert=${encodeURIComponent(sslRootCert)}`;
  const secrets = new Map([
    ["PGHOST", host],
    ["PGPORT", `${port}`],
    ["PGDATABASE", database],
    ["PGUSER", accountId],
    ["PGPASSWORD", password],
    ["PGSSLMODE", sslMode],
    [
      "DATABASE_URL",
      `postgresql://${user}:${secret}@${hostInUrl(host)}:${port}/${pathInUrl(database)}?sslmode=${sslMode}${rootCert}`,
    ],
  ]);
  if (sslRootCert !== undefined) secrets.set("PGSSLROOTCERT", sslRootCert);
  if (caCertificates === undefined || sslMode === "disable") return { secrets };
  const withCa = new Map([...secrets, ["ca.crt", caCertificates]]);
  return { secrets: Buffer.byteLength([...withCa].flat().join("")) <= MAX_SECRETS_BYTES ? withCa : secrets };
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
