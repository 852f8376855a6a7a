// Tries the PostgreSQL login that a vendor's driver has issued. It sends no statement.
import { Socket } from "node:net";
import { unescape } from "node:querystring";
import { checkServerIdentity, type ConnectionOptions } from "node:tls";
import { caKey, readPostgresLogin, type PostgresLogin } from "../../../contracts/credentials/postgres";
import type { GrantedCredentials } from "../../../contracts/credentials/reader";
import { stringAt } from "../../../kubernetes/fields";
import { errorText } from "../../../util/error-text";
import type { ProbeResult } from "./s3-probe";

const timeoutMilliseconds = 10_000;

/** The first login that the credentials have as a PostgreSQL URL, or else as libpq's variables. */
export function postgresLoginIn(granted: GrantedCredentials | null): PostgresLogin | undefined {
  if (granted === null || !("entries" in granted)) return undefined;
  const logins = Object.values(granted.entries).flatMap((values) => [
    ...Object.values(values).map((value) => parseLogin(value, values[caKey])),
    readPostgresLogin({ PGPORT: "5432", PGSSLMODE: "prefer", ...values }),
  ]);
  return logins.find((login) => login !== undefined);
}

function parseLogin(value: string, caCertificates: string | undefined): PostgresLogin | undefined {
  const url = URL.parse(value);
  if (url === null || !["postgres:", "postgresql:"].includes(url.protocol)) return undefined;
  const login = readPostgresLogin({
    PGHOST: url.hostname.replace(/^\[(.*)]$/, "$1"),
    PGPORT: url.port || "5432",
    PGDATABASE: unescape(url.pathname.slice(1) || url.username),
    PGUSER: unescape(url.username),
    PGPASSWORD: unescape(url.password),
    PGSSLMODE: url.searchParams.get("sslmode") ?? "prefer",
  });
  return login && { ...login, caCertificates };
}

/** The outcome is `accepted` only if the server has asked for the password, and has then opened the database. */
export async function probeLogin(login: PostgresLogin): Promise<ProbeResult> {
  const { sslMode } = login;
  if (sslMode === "disable") return connect(login, false);
  const result = await connect(login, tlsOptions(login));
  const mayBePlain = ["allow", "prefer"].includes(sslMode);
  return result.outcome === "unreachable" && mayBePlain ? connect(login, false) : result;
}

async function connect(login: PostgresLogin, ssl: ConnectionOptions | false): Promise<ProbeResult> {
  // Loaded on demand, because most programs never probe.
  const { Client } = await import("pg");
  const { host, port, database, user } = login;
  const socket = new Socket();
  const asked = { forPassword: false, inClear: false };
  const password = () => {
    asked.forPassword = true;
    // The address is meant for workloads. From this machine, it may lead to somebody else's server.
    return asked.inClear ? Promise.reject(new Error("it asks for the password in clear")) : login.password;
  };
  try {
    const client = new Client({
      ...{ host, port: Number(port), database, user, password, ssl },
      // `pg` would otherwise read this from the environment.
      ...{ sslnegotiation: "postgres" },
      stream: () => socket,
      connectionTimeoutMillis: timeoutMilliseconds,
    });
    client.on("error", () => undefined);
    client.connection.on("authenticationCleartextPassword", () => (asked.inClear = true));
    await client.connect();
    return asked.forPassword
      ? { outcome: "accepted", detail: `${host} accepted the login` }
      : { outcome: "inconclusive", detail: `${host} did not ask for the password` };
  } catch (error) {
    // Class 28 is a rejected login. The other two codes are a database that it may not open, or that is gone.
    const isRejected = /^(28...|42501|3D000)$/.test(stringAt(error, "code") ?? "");
    const outcome = isRejected ? "rejected" : asked.forPassword ? "inconclusive" : "unreachable";
    return { outcome, detail: `${host}: ${errorText(error)}` };
  } finally {
    socket.destroy();
  }
}

function tlsOptions({ host, sslMode, caCertificates: ca }: PostgresLogin): ConnectionOptions {
  if (!sslMode.startsWith("verify-")) return { rejectUnauthorized: false };
  return {
    rejectUnauthorized: true,
    ...(ca !== undefined && { ca }),
    // `pg` would check an IP address against "localhost".
    checkServerIdentity: (_name, certificate) =>
      sslMode === "verify-full" ? checkServerIdentity(host, certificate) : undefined,
  };
}
