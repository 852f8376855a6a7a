// Reads a PostgreSQL server as `deployment-driver-postgres` would reach it.
import { ConfigError, type Environment } from "../../drivers/common/environment";
import { createLog } from "../../drivers/common/log";
import { readServerConfig } from "../../drivers/postgres/config";
import { Connections } from "../../drivers/postgres/core/connections";
import { listServer, type ServerListing } from "../../drivers/postgres/core/listing";
import { reasonOf } from "../../drivers/postgres/core/server-error";
import { ConnectFailure } from "../../provider/driver/connect/connect-failure";
import { withPostgresInputs, type PostgresSettings } from "../../provider/driver/postgres-settings";
import { postgresEnvironment } from "../../provider/driver/process/postgres-environment";
import { findRoute, readAdministrator, readCaBundle } from "../../provider/driver/store-cluster";
import { ClusterPool, type StackConfig } from "../../provider/kubernetes/cluster-pool";
import { CosiError, render } from "../../provider/util/errors";
import { Logger } from "../../provider/util/logger";
import { isRecord, readStringMap, withoutNulls } from "../../provider/util/values";
import type { Terminal } from "../command";
import { InputError } from "../input";
import { printable } from "../printable";
import { readable } from "../review/values";
import { UsageError } from "../usage-error";
import { hasEncryptedSettings } from "./server-drivers";
import type { StoredDriver } from "./stack-driver";

export interface ReadServer extends ServerListing {
  /** `<host>:<port>` */
  readonly address: string;
}

/** Nothing is being deployed, so a wrong name should fail soon. */
const connectTimeoutSeconds = 3;

/** Reads the server of the shell's variables. @throws UsageError for a wrong variable; InputError if the server fails. */
export function readGivenServer({ environment }: Terminal): Promise<ReadServer> {
  return read(environment).catch((error: unknown) => {
    throw error instanceof ConfigError ? new UsageError(`${error.message}.`) : error;
  });
}

/** @param readConfig Reads the stack's Kubernetes settings. @throws InputError */
export async function readDriversServer(
  driver: StoredDriver,
  readConfig: () => Promise<StackConfig>,
  { environment: shell, err, interrupt }: Terminal,
): Promise<ReadServer> {
  if (hasEncryptedSettings(driver))
    throw new InputError(
      "Its settings are encrypted. Pipe in pulumi stack export --show-secrets with --state -.",
    );
  const { postgres: stored, environment, clusterUid } = driver.properties;
  const own = readStringMap(environment);
  const postgres = isRecord(stored) ? withoutNulls(stored as PostgresSettings) : undefined;
  try {
    // The driver inherits the shell's variables only if the program has given it a command.
    if (postgres === undefined) return await read({ ...shell, ...own });
    const log = new Logger();
    log.redirect((line) => {
      err(`${printable(line)}\n`);
    });
    const pool = { log, clusters: new ClusterPool(log), cancelled: interrupt };
    if (postgres.service ?? postgres.credentialsFromSecret ?? postgres.caFromSecret)
      pool.clusters.useStackConfig(await readConfig());
    const settings = { postgres, clusterUid: readable(clusterUid) ?? null, connectTimeoutSeconds };
    const route = await findRoute(pool, settings);
    const administrator = await readAdministrator(pool, settings);
    const caBundle = await readCaBundle(pool, settings);
    const variables = {
      ...postgresEnvironment({ ...postgres, ...(caBundle !== undefined && { caBundle }) }, administrator),
      ...own,
    };
    if (route === undefined) return await read(variables);
    return await route
      .during((folder) => read({ ...variables, ...route.variables(folder) }))
      .catch((error: unknown) => {
        throw route.failure ?? error;
      });
  } catch (error) {
    if (error instanceof ConnectFailure)
      throw new InputError(`${error.message}. ${render(error.hint ?? "")}`);
    if (error instanceof CosiError) throw new InputError(error.message, { cause: error });
    if (!(error instanceof ConfigError || error instanceof InputError)) throw error;
    const text = error instanceof ConfigError ? `${error.message}.` : error.message;
    throw new InputError(postgres ? withPostgresInputs(text, postgres) : text, { cause: error });
  }
}

async function read(environment: Environment): Promise<ReadServer> {
  const config = readServerConfig(environment);
  const address = `${config.host}:${config.port}`;
  try {
    const connections = new Connections(config, createLog("error"));
    return { address, ...(await connections.connected(config.maintenanceDatabase, listServer)) };
  } catch (error) {
    throw new InputError(`Cannot list the databases of ${address}: ${reasonOf(error)}.`, { cause: error });
  }
}
