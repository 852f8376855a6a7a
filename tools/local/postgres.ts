import { randomBytes } from "node:crypto";
import { Client } from "pg";

import { withFreePorts } from "./free-ports";
import { startProcess, type ManagedProcess } from "./managed-process";
import { environmentOf, type Postgres, type PostgresAccess } from "./postgres-access";
import { prepareCluster, type ClusterOptions } from "./postgres-cluster";
import { givenPostgres } from "./postgres-given";
import { createRunFolder } from "./run-folder";

/** A server that this process started. */
export interface LocalPostgres extends Postgres {
  /** Path of its log. */
  readonly log: string;
}

const USER = "postgres";

/**
 * Starts an isolated PostgreSQL server on 127.0.0.1 with SCRAM authentication. Under root, it runs as `nobody`.
 *
 * If `PULUMI_COSI_TEST_POSTGRES_HOST` is set, returns that server instead.
 *
 * @throws Error if PostgreSQL is not installed for this platform or is not ready within a minute.
 */
export async function startPostgres(): Promise<Postgres> {
  return givenPostgres(process.env) ?? startLocalPostgres();
}

/** Starts a new server, even if the environment names an existing one. */
export function startLocalPostgres(options: ClusterOptions = {}): Promise<LocalPostgres> {
  return withFreePorts(1, ([port = 0]) => startAt(port, options));
}

async function startAt(port: number, options: ClusterOptions): Promise<LocalPostgres> {
  const folder = await createRunFolder("postgres");
  const access: PostgresAccess = {
    host: "127.0.0.1",
    port,
    user: USER,
    password: options.password ?? randomBytes(20).toString("hex"),
  };
  let server: ManagedProcess | undefined;
  const stop = async () => {
    if (server !== undefined) await end(server);
    await folder.remove();
  };
  try {
    server = await startProcess({
      name: "postgres",
      ...(await prepareCluster(folder.path, access, options)),
      cwd: folder.path,
      folder: folder.path,
      ready: () => acceptsConnections(access),
    });
    return { ...access, local: true, environment: environmentOf(access), log: server.log, stop };
  } catch (error) {
    await stop();
    throw error;
  }
}

async function acceptsConnections(access: PostgresAccess): Promise<boolean> {
  const client = new Client({ ...access, database: "postgres", ssl: false, connectionTimeoutMillis: 5_000 });
  try {
    await client.connect();
    return true;
  } finally {
    await client.end();
  }
}

/** Stops a server immediately, without waiting for clients or flushing data. */
async function end(server: ManagedProcess): Promise<void> {
  try {
    process.kill(server.pid, "SIGQUIT");
  } catch {
    // It has already exited.
  }
  await server.stop();
}
