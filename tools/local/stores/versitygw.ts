import { once } from "node:events";
import { mkdir } from "node:fs/promises";
import { connect } from "node:net";
import { join } from "node:path";

import { provideTool } from "../../toolchain/toolchain";
import { canWriteObjects } from "../store-probe";
import type { StoreRecipe } from "./recipe";

/** The gateway on a folder, and its IAM service as a second process. */
export const versitygw: StoreRecipe = {
  product: "versitygw",
  backend: "iam",
  ports: 2,
  async start({ folder, ports: [s3Port = 0, iamPort = 0], access, start, report }) {
    const { path: command, version } = await provideTool("versitygw", { report });
    const [data, versions, users] = [join(folder, "data"), join(folder, "versions"), join(folder, "users")];
    for (const path of [data, versions, users]) await mkdir(path);
    const socket = join(folder, "iam.sock");
    const env = { ROOT_ACCESS_KEY_ID: access.accessKeyId, ROOT_SECRET_ACCESS_KEY: access.secretAccessKey };
    const listen = (port: number) => ["--quiet", `--port=127.0.0.1:${port}`];
    await start({
      name: "versitygw-iam",
      command,
      args: [
        ...listen(iamPort),
        "iam",
        `--dir=${users}`,
        `--private-ports=${socket}`,
        "--disable-oidc-thumbprint-autofetch",
      ],
      env,
      // `GET /` on this port redirects to an outside site.
      ready: () => acceptsConnections(iamPort),
    });
    await start({
      name: "versitygw",
      command,
      args: [
        ...listen(s3Port),
        `--iam-standalone-endpoint=${socket}`,
        "posix",
        `--versioning-dir=${versions}`,
        data,
      ],
      env,
      ready: () => canWriteObjects(access),
    });
    return { version, iamEndpoint: `http://127.0.0.1:${iamPort}` };
  },
};

async function acceptsConnections(port: number): Promise<boolean> {
  const socket = connect(port, "127.0.0.1");
  await once(socket, "connect");
  socket.destroy();
  return true;
}
