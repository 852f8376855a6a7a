// Keeps the address, the TLS mode and the CA in a login's credentials equal to those of its Driver (DATA-014).
// Repeating the grant would also return them, but would change the password.
import { readFileSync } from "node:fs";
import {
  certificatesIn,
  loginVariables,
  readPostgresLogin,
  type PostgresClient,
  type PostgresLogin,
} from "../../contracts/credentials/postgres";
import type { GrantedCredentials } from "../../contracts/credentials/reader";
import { storeScope } from "../../driver/call/store-scope";
import { postgresSetting, postgresVariables } from "../../driver/postgres-settings";
import type { DriverReference } from "../../driver/reference";
import type { RunContext } from "../../run/context";
import { CosiError } from "../../util/errors";
import { nonEmpty, sameValue } from "../../util/values";
import { adopted } from "./existing-account";
import type { CheckedInputs } from "./inputs";
import type { AccessOutputs } from "./state";
import { withSecretCa, type DriverSettings } from "./store-address";

/** `envFrom` also makes a variable of the CA, and Linux starts no process with a variable over 128 KiB. */
const maxCaBytes = 131_000;

const clientRootCert = "POSTGRES_DRIVER_CLIENT_SSLROOTCERT";

/**
 * Returns the credentials with the Driver's current settings. A new grant needs this too, because the contract has no
 * room for a CA over 4 KB.
 *
 * @param before The Driver with which the credentials were stored.
 * @param after Without the address of its Service or the CA of its Secret, the stored one is kept.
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
    ? typedClient(stored, earlier, after)
    : commandClient(stored, before, access.driver, warn);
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

/** For a refresh, which also finds the changes in the shell's variables and files, and in the CA's Secret. */
export async function isAddressOutdated(ctx: RunContext, access: AccessOutputs): Promise<boolean> {
  const { granted, driver } = access;
  if (granted === null) return false;
  const keepStoredCa = (error: unknown) => {
    if (!(error instanceof CosiError)) throw error;
    ctx.log.warn("access", access.name, `its CA could not be checked, so it is unchanged. ${error.message}`);
    return driver;
  };
  // The refresh has already reported a server that it cannot reach.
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

/** @param earlier The login that a rotation replaces, or else `stored`. */
function typedClient(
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
  // `postgres` has no input for the path that a Driver with `command` gave its clients. It is kept while it works.
  const keepsRootCert =
    earlier.sslRootCert === "system"
      ? sslMode === "verify-full" && caCertificates === undefined
      : sslMode !== "disable" && (caCertificates !== undefined || earlier.caCertificates === undefined);
  return {
    host: setting("clientHost") ?? setting("host") ?? stored.host,
    port: setting("clientPort") ?? setting("port") ?? (driver.postgres?.service ? stored.port : 5432),
    sslMode,
    caCertificates,
    sslRootCert: declared(driver, clientRootCert) ?? (keepsRootCert ? earlier.sslRootCert : undefined),
  };
}

/**
 * The settings of a driver that `command` starts. The administrator's address counts only when the program changes it,
 * because that of a shell may be a tunnel that no Pod can reach.
 */
function commandClient(
  stored: PostgresClient,
  before: DriverSettings,
  driver: DriverReference,
  warn: (text: string) => void,
): PostgresClient | undefined {
  if (driver.command === undefined) return undefined;
  // Another command, such as a script, may not pass on the shell's variables.
  const inherits = driver.command.some((part) => /(driver-postgres|postgres\/main\.js)$/.test(part));
  const variables = { ...(inherits ? process.env : {}), ...driver.environment };
  const current = (name: string) => nonEmpty(variables[name]);
  const isEdited = (name: string) => declared(before, name) !== declared(driver, name);
  const setting = (suffix: string, old: string, fallback: string): string => {
    const [own, forClients] = [`PG${suffix}`, `POSTGRES_DRIVER_CLIENT_${suffix}`];
    const value = current(forClients) ?? current(own);
    if (current(forClients) !== undefined || isEdited(forClients) || isEdited(own))
      return value ?? (inherits ? fallback : old);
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

function declared({ environment }: DriverSettings, name: string): string | undefined {
  return nonEmpty(environment?.[name]);
}

/** Returns `undefined` for an unreadable file, which the driver reports when it starts. */
function readCertificates(file: string | undefined): string | undefined {
  try {
    return file === undefined ? undefined : certificatesIn(readFileSync(file, "utf8"));
  } catch {
    return undefined;
  }
}

function fitsVariable(certificates = ""): boolean {
  return certificates.length <= maxCaBytes;
}
