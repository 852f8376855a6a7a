import { execFile } from "node:child_process";
import { once } from "node:events";
import { readdir, writeFile } from "node:fs/promises";
import { connect } from "node:net";
import { machine } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";

import { aptRemedy, unpackPackages } from "../toolchain/apt-packages";
import { addEntry } from "../toolchain/cache-entry";
import { cacheFolder } from "../toolchain/cache-folder";
import { mayInstall } from "../toolchain/inside-tests";
import { ToolUnavailableError } from "../toolchain/provide-tool";
import { withFreePorts } from "./free-ports";
import { startProcess } from "./managed-process";
import type { PostgresAccess } from "./postgres-access";
import { handOver, serverIdentity } from "./postgres-programs";
import { createRunFolder } from "./run-folder";

interface PgBouncerProgram {
  readonly version: string;
  /** The dynamic loader of Debian 13, whose C library the program needs. */
  readonly command: string;
  readonly args: readonly string[];
}

/**
 * Unpacks Debian 13's PgBouncer into the cache, without installing anything. That of Debian 12 lacks `auth_dbname`.
 *
 * @throws ToolUnavailableError
 */
export async function providePgBouncer(): Promise<PgBouncerProgram & { readonly source: string }> {
  const mayDownload = mayInstall("pgbouncer");
  const entry = join(cacheFolder(), "tools", "pgbouncer", machine());
  const find = () => programIn(entry).catch(() => undefined);
  const cached = await find();
  if (cached !== undefined) return { ...cached, source: "cache" };
  const tool = { name: "PgBouncer", remedy: aptRemedy };
  if (!mayDownload) throw new ToolUnavailableError(tool, "PgBouncer is not in the cache.");
  try {
    await addEntry(entry, {
      find: async () => (await find())?.command,
      make: (folder) => unpackPackages(folder, ["pgbouncer"], { name: "trixie", major: 1 }),
      onWait: () => undefined,
    });
    return { ...(await programIn(entry)), source: "apt" };
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    throw new ToolUnavailableError(tool, `PgBouncer needs Debian, and could not be unpacked: ${reason}`, {
      cause: error,
    });
  }
}

async function programIn(root: string): Promise<PgBouncerProgram> {
  const lib = join(root, "usr", "lib", `${machine()}-linux-gnu`);
  const command = join(lib, (await readdir(lib)).find((file) => file.startsWith("ld-linux")) ?? "ld-linux");
  const args = ["--library-path", lib, join(root, "usr", "sbin", "pgbouncer")];
  const { stdout } = await promisify(execFile)(command, [...args, "--version"]);
  return { command, args, version: /\d+\.\d+\.\d+/.exec(stdout)?.[0] ?? "unknown" };
}

/**
 * Starts a pooler on 127.0.0.1 for all databases of a server.
 *
 * @param server Its user is the `auth_user`.
 */
export async function startPgBouncer(
  server: PostgresAccess,
  settings: Readonly<Record<string, string>>,
): Promise<{ readonly port: number; readonly stop: () => Promise<void> }> {
  const { command, args } = await providePgBouncer();
  const [folder, identity] = [await createRunFolder("pgbouncer"), serverIdentity()];
  const [config, users] = [join(folder.path, "pgbouncer.ini"), join(folder.path, "users.txt")];
  await handOver(folder.path, identity);
  await writeFile(users, `"${server.user}" "${server.password}"\n`);
  return withFreePorts(1, async ([port = 0]) => {
    const all = {
      listen_addr: "127.0.0.1",
      listen_port: port,
      unix_socket_dir: "",
      auth_type: "scram-sha-256",
      auth_file: users,
      auth_user: server.user,
      // It does not run as root, and only root can read the cache.
      ...(identity && { user: "nobody" }),
      ...settings,
    };
    const lines = Object.entries(all).map((setting) => setting.join(" = "));
    await writeFile(
      config,
      ["[databases]", `* = host=${server.host} port=${server.port}`, "[pgbouncer]", ...lines, ""].join("\n"),
    );
    const pooler = await startProcess({
      name: "pgbouncer",
      command,
      args: [...args, config],
      folder: folder.path,
      // SIGTERM would wait for the clients.
      stopSignal: "SIGQUIT",
      ready: async () => {
        const socket = connect(port, "127.0.0.1");
        await once(socket, "connect").finally(() => socket.destroy());
        return true;
      },
    });
    return { port, stop: () => pooler.stop().then(folder.remove) };
  });
}
