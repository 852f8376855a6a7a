import { once } from "node:events";
import { Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { type ConnectionOptions, checkServerIdentity } from "node:tls";
import { Client } from "pg";
import { errorText } from "../../../provider/util/error-text";
import { isUntrustedCertificate } from "../../../provider/util/tls-trust";
import { MisconfiguredError, StoreWrites } from "../../common/calls/misconfiguration";
import { DriverError } from "../../common/driver-error";
import type { Log } from "../../common/log";
import type { ServerConfig } from "../config";
import { scramVerifier } from "./scram";
import { sqlStateOf } from "./server-error";
import { Session } from "./session";

const CONNECT_TIMEOUT_MS = 10_000;

/** A dead connection is detected about ten seconds after this delay. */
const KEEP_ALIVE_MS = 10_000;

/** Unlock and disconnect are awaited so that the next call finds them done, but a dead network must not block it. */
const CLOSE_TIMEOUT_MS = 1_000;

/** A client-side timeout. The statement and its locks continue on the server, and a retry waits for them. */
const STATEMENT_TIMEOUT_MS = 300_000;

/** Below the callers' default deadline of one minute. */
const LOCK_TIMEOUT_MS = 20_000;

/**
 * Overrides per-database settings. The search path keeps users' functions and operators out of the driver's
 * statements.
 */
const OPTIONS = [
  "search_path=pg_catalog,pg_temp",
  "role=none",
  "default_transaction_read_only=off",
  "default_transaction_isolation=read\\ committed",
  "standard_conforming_strings=on",
  `lock_timeout=${LOCK_TIMEOUT_MS}`,
  "statement_timeout=0",
  "idle_in_transaction_session_timeout=0",
  "idle_session_timeout=0",
]
  .map((setting) => `-c ${setting}`)
  .join(" ");

/** `pg` would otherwise read these from libpq variables. */
const NOT_FROM_ENVIRONMENT = { sslnegotiation: "postgres", replication: "false" } as const;

const NO_PASSWORD =
  "the server asks for a password despite the client certificate; set PGPASSWORD, or use the method cert in pg_hba.conf";

/** The result of {@link Connections.tryLogin}. */
export interface LoginAttempt {
  /** The server has asked for a password. */
  readonly wasAsked: boolean;
  /** Undefined if the login has succeeded. */
  readonly error?: Error;
  readonly state?: string | undefined;
}

/** Connections to a PostgreSQL server, as its administrator. */
export class Connections {
  constructor(
    private readonly config: ServerConfig,
    private readonly log: Log,
  ) {}

  get maintenanceDatabase(): string {
    return this.config.maintenanceDatabase;
  }

  /** The value of `PASSWORD` in a statement. */
  passwordValue(password: string): Promise<string> {
    return this.config.sendsPlainPasswords === true ? Promise.resolve(password) : scramVerifier(password);
  }

  /** Logs in as another role, and sends no statement. Without a password, it disconnects when it is asked for one. */
  async tryLogin(database: string, user: string, password?: string): Promise<LoginAttempt> {
    const attempt = { wasAsked: false };
    const { certificate: _certificate, ...config } = this.config;
    const asLogin = {
      ...config,
      user,
      get password() {
        attempt.wasAsked = true;
        return password;
      },
    };
    try {
      await new Connections(asLogin, this.log).connected(database, () => Promise.resolve());
      return attempt;
    } catch (error) {
      if (!(error instanceof Error)) throw error;
      return { ...attempt, error, state: sqlStateOf(error instanceof DriverError ? error.cause : error) };
    }
  }

  /** Runs a task with a connection to a database. */
  async connected<T>(database: string, task: (session: Session) => Promise<T>): Promise<T> {
    const { forwarding } = this.config;
    const socket = forwarding === undefined ? new Socket() : new ForwardedSocket(forwarding.socket);
    const tls = tlsOptions(this.config);
    const client = new Client({
      ...NOT_FROM_ENVIRONMENT,
      stream: () => socket,
      host: this.config.host,
      port: this.config.port,
      user: this.config.user,
      // A function, so that `pg` never falls back to a password file.
      password: () => this.config.password ?? Promise.reject(new MisconfiguredError(NO_PASSWORD)),
      database,
      ssl: tls && { ...tls, ...this.config.certificate },
      application_name: "deployment-driver-postgres",
      options: OPTIONS,
      connectionTimeoutMillis: CONNECT_TIMEOUT_MS,
      query_timeout: STATEMENT_TIMEOUT_MS,
      keepAlive: true,
      keepAliveInitialDelayMillis: KEEP_ALIVE_MS,
    });
    // A lost connection fails the current or next statement.
    client.on("error", () => undefined);
    try {
      await client.connect().catch(explainTls);
      const session = await Session.of(client, database, this.log);
      StoreWrites.record();
      return await task(session).finally(() => waitBriefly(disconnect(client)));
    } finally {
      socket.destroy();
    }
  }
}

/** Connects to a local socket, while TLS still uses the server's name. */
class ForwardedSocket extends Socket {
  constructor(private readonly path: string) {
    super();
  }

  override connect(): this {
    return super.connect(this.path);
  }
}

/** The protocol's Terminate message. */
const TERMINATE = Buffer.from("X\0\0\0\x04");

/**
 * Lets the server close first, and sends nothing after that. `client.end()` also sends a TLS alert that the server never
 * reads. Its kernel then resets the connection, which can end a `kubectl port-forward`.
 */
async function disconnect({ connection: { stream } }: Client): Promise<void> {
  if (!stream.writable) return;
  stream.once("end", () => stream.destroy()).write(TERMINATE);
  await once(stream, "close");
}

/** @throws MisconfiguredError for a TLS failure that no retry cures, and any other error unchanged. */
function explainTls(error: unknown): never {
  const code = error instanceof Error && "code" in error ? String(error.code) : "";
  const fault = (message: string) => new MisconfiguredError(message, { cause: error });
  if (error instanceof Error && error.message === "The server does not support SSL connections")
    throw fault(
      "the server does not use TLS; enable it there, or set PGSSLMODE=disable to connect unencrypted",
    );
  if (error instanceof Error && code === "ERR_TLS_CERT_ALTNAME_INVALID")
    throw fault(
      `the server's certificate is for another host (${error.message}); use one of its names in PGHOST. ` +
        "If it names no host, as on Cloud SQL, set PGSSLMODE=verify-ca and give the instance's own CA in PGSSLROOTCERT",
    );
  // The server sends an alert in the handshake, or an error after it.
  const isCertificateRejected =
    /^ERR_SSL_.*ALERT_.*(CERTIFICATE|UNKNOWN_CA)/.test(code) ||
    (sqlStateOf(error) === "28000" && errorText(error).includes("certificate"));
  if (isCertificateRejected)
    throw fault(
      `the server did not accept a client certificate (${errorText(error).trim()}); set POSTGRES_DRIVER_CERTIFICATE and ` +
        "POSTGRES_DRIVER_PRIVATE_KEY to a valid one from the server's CA, whose common name is the administrator",
    );
  if (code === "CERT_HAS_EXPIRED")
    throw fault("the server's certificate has expired; renew it, or its authority in PGSSLROOTCERT");
  if (!isUntrustedCertificate(code)) throw error;
  throw fault(
    `the server's certificate is not trusted (${code}); set PGSSLROOTCERT to a PEM file with its certificate authority`,
  );
}

/** Waits up to {@link CLOSE_TIMEOUT_MS} and ignores errors. */
export async function waitBriefly(work: Promise<unknown>): Promise<void> {
  await Promise.race([work.catch(() => undefined), sleep(CLOSE_TIMEOUT_MS, undefined, { ref: false })]);
}

function tlsOptions({ host, sslMode, certificateAuthorities: ca }: ServerConfig): false | ConnectionOptions {
  if (sslMode === "disable" || host.startsWith("/")) return false;
  // As in libpq, `require` verifies the certificate if a CA is configured.
  if (sslMode === "require" && ca === undefined) return { rejectUnauthorized: false };
  return {
    // Overrides NODE_TLS_REJECT_UNAUTHORIZED.
    rejectUnauthorized: true,
    ...(ca === undefined ? {} : { ca }),
    // `pg` would check an IP address against "localhost".
    checkServerIdentity: (_name, certificate) =>
      sslMode === "verify-full" ? checkServerIdentity(host, certificate) : undefined,
  };
}
