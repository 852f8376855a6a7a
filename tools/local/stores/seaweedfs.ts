import { execFile, spawnSync } from "node:child_process";
import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";

import { provideTool } from "../../toolchain/toolchain";
import { canWriteObjects } from "../store-probe";
import type { StoreRecipe } from "./recipe";

const PORT_FLAGS = [
  "s3.port",
  "s3.port.grpc",
  "master.port",
  "master.port.grpc",
  "volume.port",
  "volume.port.grpc",
  "filer.port",
  "filer.port.grpc",
];

/** Stops users from creating keys for themselves. Older builds do not have it. */
const NO_SELF_SERVICE = "-s3.iam.selfServiceRequiresGrant";

export const seaweedfs = recipe(
  "weed",
  ["mini", "-admin.port.legacy=0", "-admin.ui=false", "-s3.port.lance=0", "-s3.autoCreateBucket=false"],
  // WebDAV is off, but its port must still be free.
  [...PORT_FLAGS, "admin.port", "admin.port.grpc", "webdav.port"],
);

/** A release without IAM user tags. Its `mini` command is not used: that serves the admin API on all interfaces. */
export const seaweedfs418 = recipe(
  "weed-4.18",
  ["server", "-s3", "-master.peers=none", "-volume.max=1000"],
  PORT_FLAGS,
);

function recipe(
  tool: "weed" | "weed-4.18",
  args: readonly string[],
  portFlags: readonly string[],
): StoreRecipe {
  return {
    product: "SeaweedFS",
    backend: "iam",
    ports: portFlags.length,
    async start({ folder, ports, access, start, report }) {
      const { path: command, version } = await provideTool(tool, { report });
      const help = spawnSync(command, ["mini", "-h"], { encoding: "utf8" }).output.join("");
      const selfServiceKeys = !help.includes(NO_SELF_SERVICE);
      const data = join(folder, "data");
      await mkdir(data);
      await start({
        name: "weed",
        command,
        args: [
          ...args,
          ...(selfServiceKeys ? [] : [NO_SELF_SERVICE]),
          `-dir=${data}`,
          "-ip=127.0.0.1",
          "-ip.bind=127.0.0.1",
          ...portFlags.map((flag, index) => `-${flag}=${ports[index] ?? 0}`),
          "-s3.port.iceberg=0",
          "-webdav=false",
          // Without it, the IAM API returns 403 for every write.
          "-s3.iam.readOnly=false",
          `-s3.localSocket=${join(folder, "s3.sock")}`,
          `-filer.localSocket=${join(folder, "filer.sock")}`,
          "-master.telemetry=false",
          // The default depends on free disk space. Small volumes are faster to create.
          "-master.volumeSizeLimitMB=64",
        ],
        // Keep it from reading the user's configuration in the working directory and HOME.
        cwd: folder,
        env: {
          PATH: process.env["PATH"],
          HOME: folder,
          TMPDIR: folder,
          AWS_ACCESS_KEY_ID: access.accessKeyId,
          AWS_SECRET_ACCESS_KEY: access.secretAccessKey,
        },
        ready: () => canWriteObjects(access),
        readyTimeoutMs: 120_000,
      });
      const portOf = (flag: string) => ports[portFlags.indexOf(flag)] ?? 0;
      const address = (server: string) =>
        `-${server}=127.0.0.1:${portOf(`${server}.port`)}.${portOf(`${server}.port.grpc`)}`;
      const shell = async (line: string) => {
        const options = { cwd: folder, env: { HOME: folder, TMPDIR: folder }, timeout: 100_000 };
        const running = promisify(execFile)(command, ["shell", address("master"), address("filer")], options);
        running.child.stdin?.end(`${line}\n`);
        return (await running).stdout;
      };
      return { version, selfServiceKeys, shell };
    },
  };
}
