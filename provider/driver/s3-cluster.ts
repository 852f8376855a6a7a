// Resolves `s3.service` and `s3.credentialsFromSecret`.
import type { Server } from "node:net";
import * as path from "node:path";
import { removeFolder } from "../util/process-group";
import { digest, withoutNulls } from "../util/values";
import type { ConnectFailure } from "./connect/connect-failure";
import { ConnectWait } from "./connect/connect-wait";
import { createSocketPath } from "./connect/endpoint";
import type { DriverPool } from "./driver-pool";
import { connectCluster } from "./pod/cluster";
import { hasAdminApi, s3Variables, serviceUrl, type S3Credentials, type S3Service } from "./s3-settings";
import { ServiceForwarder } from "./service/forwarder";
import { readSecretValues } from "./service/secret";
import { defaultTimeouts, type StoredSettings } from "./settings";

type Settings = Pick<StoredSettings, "s3" | "clusterUid" | "connectTimeoutSeconds">;
type Pool = Pick<DriverPool, "log" | "clusters" | "cancelled">;

/** How messages refer to the settings. A command has flags instead. */
const driverInputs = {
  service: "s3.service",
  port: "s3.service.port",
  adminPort: "s3.service.adminPort",
  secret: "s3.credentialsFromSecret",
};

/** No longer than the name of the driver's own socket, whose folder they share. */
export const socketNames = { s3: "s3.sock", admin: "admin.sock" } as const;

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
    private readonly s3: ForwardedApi,
    private readonly admin: ForwardedApi | undefined,
  ) {}

  /** The URL of the S3 API inside the cluster. */
  get endpoint(): string {
    return this.s3.url;
  }

  /** See {@link ServiceForwarder.failure}. */
  get failure(): ConnectFailure | undefined {
    return this.admin?.forwarder.failure ?? this.s3.forwarder.failure;
  }

  /** The variables of `cosi-driver-s3`. @param folder Defaults to that of the driver's own socket. */
  variables(folder = ""): Record<string, string> {
    const { cluster, s3, admin } = this;
    return {
      S3_DRIVER_CLUSTER: cluster,
      [s3Variables.endpoint]: s3.url,
      S3_DRIVER_S3_SOCKET: path.join(folder, s3.socket),
      ...(admin && {
        [s3Variables.adminEndpoint]: admin.url,
        S3_DRIVER_ADMIN_SOCKET: path.join(folder, admin.socket),
      }),
    };
  }

  /** Serves the sockets in a private folder until {@link close}. */
  async listen(folder: string): Promise<this> {
    for (const api of [this.s3, this.admin]) {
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
 * Waits until the Service has a ready Pod. Returns `undefined` without `s3.service`.
 *
 * @throws ConnectFailure
 */
export async function findRoute(
  pool: Pool,
  settings: Settings,
  inputs = driverInputs,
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
      return { forwarder, socket, url: serviceUrl(service, await forwarder.verify()) };
    };
    const { port, adminPort } = service;
    return new StoreRoute(
      // An unreadable UID does not prove that this is the recorded cluster. The store's records then decide.
      client.clusterUid ?? digest(client.server).slice(0, 12),
      await forward("port", port, socketNames.s3),
      adminPort === undefined ? undefined : await forward("adminPort", adminPort, socketNames.admin),
    );
  });
}

/**
 * Waits for the Secret and reads it. Returns `undefined` without `s3.credentialsFromSecret`.
 *
 * @throws ConnectFailure
 */
export async function readAdministrator(
  pool: Pool,
  settings: Settings,
  inputs = driverInputs,
): Promise<S3Credentials | undefined> {
  const { s3 } = settings;
  if (!s3?.credentialsFromSecret) return undefined;
  const secret = s3.credentialsFromSecret;
  const keys = hasAdminApi(s3)
    ? { adminToken: secret.adminTokenKey ?? "" }
    : {
        accessKeyId: secret.accessKeyIdKey ?? s3Variables.accessKeyId,
        secretAccessKey: secret.secretAccessKeyKey ?? s3Variables.secretAccessKey,
      };
  return waitOf(pool, settings).retry("the store's credentials", async () => {
    const client = await connectCluster(pool.clusters, serviceOf(settings) ?? secret, inputs.service);
    return readSecretValues(client, secret, keys, inputs.secret);
  });
}

/** The Service, with the UID that its cluster must have. */
function serviceOf({ s3, clusterUid }: Settings): S3Service | undefined {
  return s3?.service
    ? withoutNulls({ ...s3.service, clusterUid: s3.service.clusterUid ?? clusterUid })
    : undefined;
}

function waitOf({ log, cancelled }: Pool, { connectTimeoutSeconds }: Settings): ConnectWait {
  return new ConnectWait(log, connectTimeoutSeconds ?? defaultTimeouts.connectTimeoutSeconds, cancelled);
}
