import { execFile } from "node:child_process";
import { chmod, chown, mkdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";

import type { PostgresAccess } from "./postgres-access";
import { copyPrograms, handOver, serverIdentity, type Identity } from "./postgres-programs";

/** Options for {@link prepareCluster}. */
export interface ClusterOptions {
  /** Certificate and key, PEM: the server then offers TLS too. @default plain text only */
  readonly tls?: { readonly cert: string; readonly key: string };
  /** The folder of `initdb` and `postgres`. @default those of the npm package */
  readonly installation?: string;
  /** Client certificates from this CA, as PEM, authenticate the role `user`. Needs `tls`. */
  readonly clientCertificates?: { readonly ca: string; readonly user: string };
  /** Runs after `initdb`, for example to upgrade another server's data into the new folder. */
  readonly beforeStart?: (data: string) => Promise<void>;
  /** The superuser's password. @default a random one */
  readonly password?: string;
  /** Additional `postgresql.conf` settings. */
  readonly settings?: Readonly<Record<string, string>>;
}

/** A server that can be started. */
export interface Cluster {
  readonly command: string;
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string | undefined>>;
  /** The user to run as, if not the current one. */
  readonly identity: Identity | undefined;
}

/**
 * Installs the programs and initializes the data in an empty folder.
 *
 * @param access - the listen address and superuser.
 */
export async function prepareCluster(
  folder: string,
  access: PostgresAccess,
  { tls, installation, clientCertificates, beforeStart, settings = {} }: ClusterOptions = {},
): Promise<Cluster> {
  const identity = serverIdentity();
  // Do not inherit the environment, whose `PG…` variables the programs would read.
  const env = { PATH: process.env["PATH"], HOME: folder, TMPDIR: folder, LC_ALL: "C", TZ: "UTC" };
  await handOver(folder, identity);
  const programs = installation ?? (await copyPrograms(folder));
  const data = join(folder, "data");
  await mkdir(data, { mode: 0o700 });
  await handOver(data, identity);
  const passwordFile = await writeFor(identity, join(folder, "password"), access.password);
  await promisify(execFile)(
    join(programs, "initdb"),
    [
      `--pgdata=${data}`,
      `--username=${access.user}`,
      `--pwfile=${passwordFile}`,
      "--auth=scram-sha-256",
      "--encoding=UTF8",
      "--no-locale",
      "--no-sync",
    ],
    { cwd: folder, env, ...identity },
  );
  await rm(passwordFile);
  await beforeStart?.(data);
  if (clientCertificates !== undefined) {
    const rules = `hostssl all ${clientCertificates.user} all cert\nhost all all all scram-sha-256\n`;
    await writeFor(identity, join(data, "pg_hba.conf"), rules);
  }
  const all = {
    listen_addresses: access.host,
    port: `${access.port}`,
    unix_socket_directories: "",
    // The data and shared memory must not outlive the run.
    fsync: "off",
    full_page_writes: "off",
    dynamic_shared_memory_type: "mmap",
    max_connections: "60",
    ...(tls === undefined
      ? {}
      : {
          ssl: "on",
          ssl_cert_file: await writeFor(identity, join(folder, "server.crt"), tls.cert),
          ssl_key_file: await writeFor(identity, join(folder, "server.key"), tls.key),
        }),
    ...(clientCertificates && {
      ssl_ca_file: await writeFor(identity, join(folder, "ca.crt"), clientCertificates.ca),
    }),
    ...settings,
  };
  return {
    command: join(programs, "postgres"),
    args: ["-D", data, ...Object.entries(all).flatMap(([name, value]) => ["-c", `${name}=${value}`])],
    env,
    identity,
  };
}

async function writeFor(identity: Identity | undefined, path: string, text: string): Promise<string> {
  await writeFile(path, text, { mode: 0o600 });
  await chmod(path, 0o600);
  if (identity !== undefined) await chown(path, identity.uid, identity.gid);
  return path;
}
