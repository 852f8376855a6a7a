import { execFile } from "node:child_process";
import { randomBytes, randomUUID } from "node:crypto";
import { once } from "node:events";
import { mkdir, writeFile } from "node:fs/promises";
import { connect } from "node:net";
import { join } from "node:path";
import { promisify } from "node:util";

import { directFetch } from "../direct-fetch";
import { provideCeph, type CephRelease } from "./ceph-programs";
import type { StoreRecipe } from "./recipe";

/** The ID of the only key for `aws:kms` encryption. */
export const CEPH_KMS_KEY = "test-key";

/** One monitor, one in-memory OSD and the gateway. It needs neither a block device nor a manager daemon. */
export const ceph = (release: CephRelease): StoreRecipe => ({
  product: "Ceph RGW",
  backend: "ceph",
  ports: 2,
  async start({ folder, ports: [s3Port = 0, monitorPort = 0], access, start, report }) {
    const programs = await provideCeph(release, report);
    const [fsid, osd] = [randomUUID(), randomUUID()];
    const monitor = `[v2:127.0.0.1:${monitorPort}]`;
    const settings = {
      ...programs.settings,
      fsid,
      "mon host": monitor,
      "public addr": "127.0.0.1",
      "cluster addr": "127.0.0.1",
      "ms bind msgr1": false,
      "ms mon client mode": "crc",
      "auth cluster required": "none",
      "auth service required": "none",
      "auth client required": "none",
      "osd objectstore": "memstore",
      "osd pool default size": 1,
      "osd pool default pg num": 1,
      "osd pool default pgp num": 1,
      "osd crush chooseleaf type": 0,
      "mon data avail crit": 0,
      "paxos propose interval": 0.05,
      "admin socket": '""',
      "log file": '""',
      "run dir": folder,
      "crash dir": folder,
      "mon cluster log file": join(folder, "cluster.log"),
      "mon data": join(folder, "mon"),
      "osd data": join(folder, "osd"),
      "rgw data": folder,
      "rgw frontends": `beast endpoint=127.0.0.1:${s3Port} tcp_nodelay=1`,
      "rgw thread pool size": 32,
      // The test backend for SSE-KMS reads its keys from this file.
      "rgw crypt require ssl": false,
      "rgw crypt s3 kms backend": "testing",
      "rgw crypt s3 kms encryption keys": `${CEPH_KMS_KEY}=${randomBytes(32).toString("base64")}`,
    };
    const env = { ...programs.env, HOME: folder, CEPH_CONF: join(folder, "ceph.conf") };
    const lines = Object.entries(settings).map(([key, value]) => `${key} = ${String(value)}\n`);
    await writeFile(env.CEPH_CONF, `[global]\n${lines.join("")}`);
    await mkdir(settings["osd data"]);
    const run = (command: string, ...args: string[]) =>
      promisify(execFile)(command, args, { env, timeout: 60_000 });
    const serve = (name: string, args: readonly string[], ready = () => Promise.resolve(true)) =>
      start({ name, command: name, args: ["-f", ...args], env, ready });

    const map = join(folder, "monmap");
    await run("monmaptool", "--create", "--fsid", fsid, "--addv", "a", monitor, map);
    await run("ceph-mon", "-i", "a", "--mkfs", "--monmap", map);
    await serve("ceph-mon", ["-i", "a"], () => acceptsConnections(monitorPort));
    await run("ceph", "osd", "new", osd);
    await run("ceph-osd", "-i", "0", "--mkfs", "--osd-uuid", osd);
    await serve("ceph-osd", ["-i", "0"]);
    await serve("radosgw", ["-n", "client.rgw"], async () => (await directFetch(access.endpoint)).ok);
    await run(
      "radosgw-admin",
      "user",
      "create",
      "--uid=admin",
      "--display-name=admin",
      `--access-key=${access.accessKeyId}`,
      `--secret-key=${access.secretAccessKey}`,
      "--caps=users=*;buckets=*;user-policy=*",
      // Removes the default limit of 1,000.
      "--max-buckets=0",
    );
    return { version: programs.version };
  },
});

async function acceptsConnections(port: number): Promise<boolean> {
  const socket = connect(port, "127.0.0.1");
  await once(socket, "connect");
  socket.destroy();
  return true;
}
