import { join } from "node:path";

import { provideTool } from "../../toolchain/toolchain";
import { directFetch } from "../direct-fetch";
import type { StoreRecipe } from "./recipe";

export const minio: StoreRecipe = {
  product: "MinIO",
  backend: "minio",
  ports: 1,
  async start({ folder, access, start, report }) {
    const { path, version } = await provideTool("minio", { report });
    await start({
      name: "minio",
      command: path,
      args: ["server", "--quiet", "--address", new URL(access.endpoint).host, join(folder, "data")],
      env: {
        PATH: process.env["PATH"],
        HOME: folder,
        MINIO_ROOT_USER: access.accessKeyId,
        MINIO_ROOT_PASSWORD: access.secretAccessKey,
        ...(access.region === "us-east-1" ? {} : { MINIO_SITE_REGION: access.region }),
        MINIO_UPDATE: "off",
        MINIO_CALLHOME_ENABLE: "off",
        MINIO_BROWSER: "off",
      },
      ready: async () => (await directFetch(`${access.endpoint}/minio/health/cluster`)).ok,
    });
    return { version };
  },
};
