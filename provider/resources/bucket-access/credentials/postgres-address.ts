// Keeps the address, the TLS mode and the CA in a login's credentials equal to those of its Driver (DATA-014).
// Repeating the grant would also return them, but would change the password.
import { readPemFile } from "../../../util/text-file";
import {
  certificatesIn,
  loginVariables,
  readPostgresLogin,
  type PostgresClient,
  type PostgresLogin,
} from "../../../contracts/credentials/postgres";
import type { GrantedCredentials } from "../../../contracts/credentials/reader";
import { storeScope } from "../../../driver/call/store-scope";
import { postgresSetting, postgresVariables } from "../../../driver/postgres-settings";
import type { DriverReference } from "../../../driver/reference";
import type { RunContext } from "../../../run/context";
import { CosiError } from "../../../util/errors";
import { nonEmpty, sameValue } from "../../../util/values";
import { adopted } from "../adopting/existing-account";
import type { CheckedInputs } from "../inputs";
import type { AccessOutputs } from "../state";
import { withSecretCa, type DriverSettings } from "./store-address";

/**
 * A Pod that uses the Secret with `envFrom` gets the CA as an environment variable too. Linux starts no process with a
 * variable over 128 KiB, so a larger CA is left out.
 */
const maxCaBytes = 131_000;

const clientRootCert = "POSTGRES_DRIVER_CLIENT_SSLROOTCERT";

/**
 * Returns the credentials with the Driver's current address, TLS mode and CA. A new grant needs this too, because the
 * contract limits a response to 4 KB, and the driver omits a CA that does not fit.
 *
 * @param before The Driver's settings at the time when the credentials were stored.
 * @param after Its current settings. If the caller has not resolved the address of its Service or the CA of its Secret,
 * the stored value is kept.
 */
export function followPostgresAddress(
  ctx: RunContext,
  access: CheckedInputs,
  granted: GrantedCredentials,
  before: DriverSettings = access.driver,
  after: DriverSettings = access.driver,
): GrantedCredentials {
  const stored = loginIn(granted);
  if (stored === undefined || adopted(access) !== undefined) return granted;
  const warn = (text: string) => {
    ctx.log.warn("access", access.name, text);
  };
  const earlier = loginIn(ctx.accesses.of(access).replaced?.granted) ?? stored;
  const client = after.postgres
    ? clientOfPostgresInput(stored, earlier, after)
    : clientOfCommand(stored, before, access.driver, warn);
  if (client === undefined) return granted;
  const login = { ...stored, ...client };
  if (!fitsVariable(login.caCertificates)) {
    warn(
      "The Driver's CA bundle is left out of the credentials, because a container cannot start with a variable over " +
        "128 KiB. Give the Driver only the CAs of this server, such as the bundle of its region.",
    );
    login.caCertificates = stored.caCertificates;
  }
  return { entries: { postgres: loginVariables(login) } };
}

/**
 * True if the stored credentials no longer have the Driver's address, TLS mode or CA. A refresh asks this, because
 * `diff` cannot see a change in the shell's variables or in the Secret that has the CA.
 */
export async function isAddressOutdated(ctx: RunContext, access: AccessOutputs): Promise<boolean> {
  const { granted, driver } = access;
  if (granted === null) return false;
  const keepStoredCa = (error: unknown) => {
    if (!(error instanceof CosiError)) throw error;
    ctx.log.warn("access", access.name, `its CA could not be checked, so it is unchanged. ${error.message}`);
    return driver;
  };
  // If this refresh could not reach the server, it has already warned. Reading the CA would probably fail too and warn
  // again, so the stored CA is kept.
  const isUnreachable = storeScope.getStore()?.presence === "unknown";
  const current = isUnreachable ? driver : await withSecretCa(ctx, driver).catch(keepStoredCa);
  return !sameValue(followPostgresAddress(ctx, access, granted, driver, current), granted);
}

/** True if the CA file that the program names no longer has the stored certificates. */
export function isCaFileRenewed(access: AccessOutputs): boolean {
  const { granted, driver } = access;
  const stored = loginIn(granted)?.caCertificates;
  if (stored === undefined || adopted(access) !== undefined) return false;
  const current = readCertificates(postgresSetting(driver, "caFile"));
  return current !== undefined && current !== stored && fitsVariable(current);
}

/** Returns `undefined` unless the credentials have exactly the layout of the bundled driver. */
function loginIn(granted: GrantedCredentials | null | undefined): PostgresLogin | undefined {
  if (!granted || !("entries" in granted)) return undefined;
  const login = readPostgresLogin(granted.entries["postgres"] ?? {});
  return login && sameValue(granted.entries, { postgres: loginVariables(login) }) ? login : undefined;
}

/**
 * The client settings for a Driver with the `postgres` input. A value that cannot be determined stays as it is in
 * `stored`.
 *
 * @param earlier The login that a rotation replaces, or else `stored`.
 */
function clientOfPostgresInput(
  stored: PostgresClient,
  earlier: PostgresClient,
  driver: DriverSettings,
): PostgresClient {
  const setting = (name: keyof typeof postgresVariables) => nonEmpty(postgresSetting(driver, name));
  const sslMode = setting("clientSslMode") ?? setting("sslMode") ?? "verify-full";
  const caFile = setting("caFile") ?? "system";
  const caCertificates =
    caFile === "system"
      ? (certificatesIn(setting("caBundle")) ??
        (driver.postgres?.caFromSecret ? stored.caCertificates : undefined))
      : (readCertificates(caFile) ?? stored.caCertificates);
  return {
    host: setting("clientHost") ?? setting("host") ?? stored.host,
    port: setting("clientPort") ?? setting("port") ?? (driver.postgres?.service ? stored.port : 5432),
    sslMode,
    caCertificates,
    sslRootCert:
      declaredVariable(driver, clientRootCert) ?? stillUsableRootCert(earlier, { sslMode, caCertificates }),
  };
}

/**
 * A Driver with `command` can give its clients a `PGSSLROOTCERT`, for which the `postgres` input has no field. When the
 * program switches to `postgres`, running Pods may rely on that value, so it stays as long as it fits the TLS settings:
 * `system` needs `verify-full` and no CA of its own, and a path needs TLS and the CA file that it may point to.
 */
function stillUsableRootCert(
  earlier: PostgresClient,
  { sslMode, caCertificates }: Pick<PostgresClient, "sslMode" | "caCertificates">,
): string | undefined {
  const isUsable =
    earlier.sslRootCert === "system"
      ? sslMode === "verify-full" && caCertificates === undefined
      : sslMode !== "disable" && (caCertificates !== undefined || earlier.caCertificates === undefined);
  return isUsable ? earlier.sslRootCert : undefined;
}

/**
 * The client settings for a Driver with `command`. `POSTGRES_DRIVER_CLIENT_*` variables always apply. The
 * administrator's own `PG*` variables apply only when the program changes them in `environment`: a value from the shell
 * may be a local tunnel that no Pod can reach.
 */
function clientOfCommand(
  stored: PostgresClient,
  before: DriverSettings,
  driver: DriverReference,
  warn: (text: string) => void,
): PostgresClient | undefined {
  if (driver.command === undefined) return undefined;
  // The shell's variables are known to reach the driver only if the command is the bundled driver itself. A wrapper
  // script may set others.
  const inheritsShell = driver.command.some((part) => /(driver-postgres|postgres\/main\.js)$/.test(part));
  const variables = { ...(inheritsShell ? process.env : {}), ...driver.environment };
  const current = (name: string) => nonEmpty(variables[name]);
  const isEdited = (name: string) => declaredVariable(before, name) !== declaredVariable(driver, name);
  const setting = (suffix: string, old: string, fallback: string): string => {
    const [own, forClients] = [`PG${suffix}`, `POSTGRES_DRIVER_CLIENT_${suffix}`];
    const value = current(forClients) ?? current(own);
    if (current(forClients) !== undefined || isEdited(forClients) || isEdited(own))
      return value ?? (inheritsShell ? fallback : old);
    if ((value ?? old) !== old)
      warn(
        `Its credentials keep their ${own}, which differs from the driver's. To change it, set ${forClients} in the Driver's environment.`,
      );
    return old;
  };
  const unlessEdited = (name: string, old: string | undefined) => (isEdited(name) ? undefined : old);
  const caFile = current("PGSSLROOTCERT") ?? "system";
  return {
    host: setting("HOST", stored.host, stored.host),
    port: setting("PORT", `${stored.port}`, "5432"),
    sslMode: setting("SSLMODE", stored.sslMode, "verify-full"),
    sslRootCert: current(clientRootCert) ?? unlessEdited(clientRootCert, stored.sslRootCert),
    caCertificates:
      caFile === "system"
        ? (certificatesIn(current(postgresVariables.caBundle)) ??
          unlessEdited("PGSSLROOTCERT", stored.caCertificates))
        : (readCertificates(caFile) ?? stored.caCertificates),
  };
}

function declaredVariable({ environment }: DriverSettings, name: string): string | undefined {
  return nonEmpty(environment?.[name]);
}

/** Returns `undefined` for an unreadable file, which the driver reports when it starts. */
function readCertificates(file: string | undefined): string | undefined {
  try {
    return file === undefined ? undefined : certificatesIn(readPemFile(file));
  } catch {
    return undefined;
  }
}

function fitsVariable(certificates = ""): boolean {
  return certificates.length <= maxCaBytes;
}
