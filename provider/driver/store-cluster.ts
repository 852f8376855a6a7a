// Resolves the `service`, `credentialsFromSecret` and `caFromSecret` of `s3` and `postgres`.
import type { Server } from "node:net";
import * as path from "node:path";
import { isKeyPair } from "../contracts/postgres-server";
import { removeFolder } from "../util/process-group";
import { digest, withoutNulls } from "../util/values";
import type { ConnectFailure } from "./connect/connect-failure";
import { ConnectWait } from "./connect/connect-wait";
import { createSocketPath } from "./connect/endpoint";
import type { DriverPool } from "./driver-pool";
import { connectCluster } from "./pod/cluster";
import { postgresVariables, type PostgresSettings } from "./postgres-settings";
import type { Credentials } from "./process/credential-source";
import { hasAdminApi, s3Variables, serviceUrl, type S3Service, type S3Settings } from "./s3-settings";
import { ServiceForwarder } from "./service/forwarder";
import { StoreSecret } from "./service/secret";
import { caBundleFormat, serviceHost } from "./service/settings";
import { defaultTimeouts, type StoredSettings } from "./settings";

type Settings = Pick<StoredSettings, "s3" | "postgres" | "clusterUid" | "connectTimeoutSeconds">;
type Pool = Pick<DriverPool, "log" | "clusters" | "cancelled">;

/** How messages refer to the settings. A command has flags instead. */
function driverInputs({ postgres }: Settings) {
  const input = postgres ? "postgres" : "s3";
  return {
    service: `${input}.service`,
    port: `${input}.service.port`,
    adminPort: `${input}.service.adminPort`,
    secret: `${input}.credentialsFromSecret`,
  };
}

/** No longer than the name of the driver's own socket, whose folder they share. */
export const socketNames = { s3: "s3.sock", admin: "admin.sock", postgres: "pg.sock" } as const;

interface ForwardedApi {
  readonly url: string;
  readonly socket: string;
  readonly forwarder: ServiceForwarder;
}

/** The way to a store behind a Service. Requests keep the Service's URL, and only their socket is local. */
export class StoreRoute {
  readonly #servers: Server[] = [];

  /** @param cluster Distinguishes Services with equal names. */
  constructor(
    private readonly cluster: string,
    private readonly main: ForwardedApi,
    private readonly admin: ForwardedApi | undefined,
  ) {}

  /** The URL of the store inside the cluster. */
  get endpoint(): string {
    return this.main.url;
  }

  /** See {@link ServiceForwarder.failure}. */
  get failure(): ConnectFailure | undefined {
    return this.admin?.forwarder.failure ?? this.main.forwarder.failure;
  }

  /** The variables of the bundled driver. @param folder Defaults to that of the driver's own socket. */
  variables(folder = ""): Record<string, string> {
    const { cluster, main, admin } = this;
    if (main.socket === socketNames.postgres) {
      const { hostname, port } = new URL(main.url);
      return {
        POSTGRES_DRIVER_CLUSTER: cluster,
        [postgresVariables.host]: hostname,
        [postgresVariables.port]: port,
        POSTGRES_DRIVER_SERVER_SOCKET: path.join(folder, main.socket),
      };
    }
    return {
      S3_DRIVER_CLUSTER: cluster,
      [s3Variables.endpoint]: main.url,
      S3_DRIVER_S3_SOCKET: path.join(folder, main.socket),
      ...(admin && {
        [s3Variables.adminEndpoint]: admin.url,
        S3_DRIVER_ADMIN_SOCKET: path.join(folder, admin.socket),
      }),
    };
  }

  /** Serves the sockets in a private folder until {@link close}. */
  async listen(folder: string): Promise<this> {
    for (const api of [this.main, this.admin]) {
      if (api !== undefined) this.#servers.push(await api.forwarder.listen(path.join(folder, api.socket)));
    }
    return this;
  }

  close(): void {
    for (const server of this.#servers.splice(0)) server.close();
  }

  /** Serves the sockets in a temporary folder during a task of this process. */
  async during<T>(task: (folder: string) => Promise<T>): Promise<T> {
    const folder = path.dirname(createSocketPath());
    try {
      await this.listen(folder);
      return await task(folder);
    } finally {
      this.close();
      removeFolder(folder);
    }
  }
}

/**
 * Waits until the Service has a ready Pod. Returns `undefined` without `service`.
 *
 * @throws ConnectFailure
 */
export async function findRoute(
  pool: Pool,
  settings: Settings,
  inputs = driverInputs(settings),
): Promise<StoreRoute | undefined> {
  const service = serviceOf(settings);
  if (service === undefined) return undefined;
  return waitOf(pool, settings).retry("the store", async () => {
    const client = await connectCluster(pool.clusters, service, inputs.service);
    const forward = async (key: "port" | "adminPort", port: S3Service["port"], socket: string) => {
      const forwarder = new ServiceForwarder(client, {
        namespace: service.namespace,
        name: service.name,
        port,
        mayBeUnlisted: key === "adminPort",
        inputs: { service: inputs.service, port: inputs[key] },
      });
      const number = await forwarder.verify();
      const url = settings.postgres
        ? `postgresql://${serviceHost(service)}:${number}`
        : serviceUrl(service, number);
      return { forwarder, socket, url };
    };
    const { port, adminPort } = service;
    return new StoreRoute(
      // An unreadable UID does not prove that this is the recorded cluster. The store's records then decide.
      client.clusterUid ?? digest(client.server).slice(0, 12),
      await forward("port", port, settings.postgres ? socketNames.postgres : socketNames.s3),
      adminPort === undefined ? undefined : await forward("adminPort", adminPort, socketNames.admin),
    );
  });
}

/**
 * Waits for the Secret and reads it. Returns `undefined` without `credentialsFromSecret`.
 *
 * @throws ConnectFailure
 */
export async function readAdministrator(
  pool: Pool,
  settings: Settings,
  inputs = driverInputs(settings),
): Promise<Credentials | undefined> {
  const secret = (settings.s3 ?? settings.postgres)?.credentialsFromSecret;
  if (!secret) return undefined;
  return waitOf(pool, settings).retry("the store's credentials", async () => {
    const client = await connectCluster(pool.clusters, serviceOf(settings) ?? secret, inputs.service);
    const found = await StoreSecret.read(client, secret, inputs.secret);
    return settings.postgres
      ? postgresCredentials(found, settings.postgres)
      : s3Credentials(found, settings.s3);
  });
}

/**
 * Waits for the Secret and reads its certificates. Returns `undefined` without `caFromSecret`.
 *
 * @throws ConnectFailure
 */
export async function readCaBundle(pool: Pool, settings: Settings): Promise<string | undefined> {
  const secret = (settings.s3 ?? settings.postgres)?.caFromSecret;
  if (!secret) return undefined;
  const inputs = driverInputs(settings);
  return waitOf(pool, settings).retry("the store's CA", async () => {
    const client = await connectCluster(pool.clusters, serviceOf(settings) ?? secret, inputs.service);
    const found = await StoreSecret.read(
      client,
      secret,
      `${settings.postgres ? "postgres" : "s3"}.caFromSecret`,
    );
    return found.value(secret.key ?? "ca.crt", "key", caBundleFormat);
  });
}

function s3Credentials(secret: StoreSecret, s3: S3Settings = {}): Credentials {
  const { adminTokenKey, accessKeyIdKey, secretAccessKeyKey } = s3.credentialsFromSecret ?? {};
  if (hasAdminApi(s3)) return { adminToken: secret.value(adminTokenKey ?? "", "adminTokenKey") };
  return {
    accessKeyId: secret.value(accessKeyIdKey ?? s3Variables.accessKeyId, "accessKeyIdKey"),
    secretAccessKey: secret.value(secretAccessKeyKey ?? s3Variables.secretAccessKey, "secretAccessKeyKey"),
  };
}

/** A Secret with a password may also hold the server's own certificate, so there the inputs must name the keys. */
function postgresCredentials(secret: StoreSecret, postgres: PostgresSettings): Credentials {
  const { userKey, passwordKey, clientCertificateKey, clientKeyKey } = postgres.credentialsFromSecret ?? {};
  const hasPassword = Boolean(passwordKey) || secret.has("password");
  const hasCertificate =
    Boolean(clientCertificateKey ?? clientKeyKey) ||
    (!hasPassword && !postgres.clientCertificate && secret.has("tls.crt"));
  const credentials: Credentials = {};
  if (!postgres.user) credentials.user = secret.value(userKey ?? "username", "userKey");
  if (hasPassword || !(hasCertificate || postgres.clientCertificate))
    credentials.password = secret.value(passwordKey ?? "password", "passwordKey");
  if (!hasCertificate) return credentials;
  const clientCertificate = secret.value(
    clientCertificateKey ?? "tls.crt",
    "clientCertificateKey",
    caBundleFormat,
  );
  const clientKey = secret.value(clientKeyKey ?? "tls.key", "clientKeyKey", [
    { test: (key) => isKeyPair(clientCertificate, key) },
    "the certificate's PEM key without a passphrase",
  ]);
  return { ...credentials, clientCertificate, clientKey };
}

/** The Service, with the UID that its cluster must have. */
function serviceOf({ s3, postgres, clusterUid }: Settings): S3Service | undefined {
  const service = (s3 ?? postgres)?.service;
  return service ? withoutNulls({ ...service, clusterUid: service.clusterUid ?? clusterUid }) : undefined;
}

function waitOf({ log, cancelled }: Pool, { connectTimeoutSeconds }: Settings): ConnectWait {
  return new ConnectWait(log, connectTimeoutSeconds ?? defaultTimeouts.connectTimeoutSeconds, cancelled);
}
