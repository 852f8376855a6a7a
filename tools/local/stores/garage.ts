import { randomBytes } from "node:crypto";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";

import { providedToolsVariable } from "../../toolchain/inside-tests";
import { provideTool } from "../../toolchain/toolchain";
import { directFetch } from "../direct-fetch";
import type { AdminAccess, StoreAccess } from "../store-access";
import { lowerHashCost } from "./garage-token";
import type { StoreRecipe } from "./recipe";

/** Garage's default. Unlike the other stores, it rejects requests that are signed for another region. */
const REGION = "garage";

export const garage: StoreRecipe = {
  product: "Garage",
  backend: "garage",
  ports: 4,
  async start({ folder, ports, access, start, report }) {
    const [adminPort = 0, webPort = 0] = ports.slice(2);
    const { path, version } = await provideTool("garage", { report });
    const admin = { endpoint: `http://127.0.0.1:${adminPort}`, token: randomBytes(24).toString("hex") };
    const config = join(folder, "garage.toml");
    await writeFile(config, garageConfig({ folder, ports, adminToken: admin.token }));
    const nodes = async () =>
      (await garageCall<{ nodes: { id: string }[] }>(admin, "GetClusterStatus")).nodes;
    await start({
      name: "garage",
      command: path,
      args: ["-c", config, "server"],
      env: { HOME: folder, RUST_LOG: "warn" },
      ready: async () =>
        (await nodes()).length > 0 && (await directFetch(access.endpoint, { method: "HEAD" })).status < 500,
    });
    const roles = (await nodes()).map(({ id }) => ({ id, zone: "local", capacity: 2 ** 30, tags: [] }));
    await garageCall(admin, "UpdateClusterLayout", { roles });
    await garageCall(admin, "ApplyClusterLayout", { version: 1 });
    const { accessKeyId, secretAccessKey } = await garageCall<StoreAccess>(admin, "CreateKey", {
      name: "admin",
    });
    return {
      version,
      // The demo and the benchmarks keep the cost that users pay.
      admin: providedToolsVariable in process.env ? await withCheapToken(admin, folder) : admin,
      websiteEndpoint: `http://127.0.0.1:${webPort}`,
      region: REGION,
      accessKeyId,
      secretAccessKey,
    };
  },
};

/** Creates another token with all rights, which takes Garage little time to verify. */
async function withCheapToken(admin: AdminAccess, folder: string): Promise<AdminAccess> {
  const request = { name: "tests", neverExpires: true, scope: ["*"] };
  const { secretToken } = await garageCall<{ secretToken: string }>(admin, "CreateAdminToken", request);
  lowerHashCost(folder, secretToken);
  return { ...admin, token: secretToken };
}

/** The settings of one node. */
export interface GarageNode {
  readonly folder: string;
  /** For the S3 API, RPC, the admin API and websites. */
  readonly ports: readonly number[];
  readonly adminToken: string;
  /** The nodes of a cluster share it. @default a random one */
  readonly rpcSecret?: string;
  /** @default 1 */
  readonly copies?: number;
}

/** The text of `garage.toml`. */
export function garageConfig({
  folder,
  ports: [s3Port = 0, rpcPort = 0, adminPort = 0, webPort = 0],
  adminToken,
  rpcSecret = randomBytes(32).toString("hex"),
  copies = 1,
}: GarageNode): string {
  return [
    `metadata_dir = ${JSON.stringify(join(folder, "meta"))}`,
    `data_dir = ${JSON.stringify(join(folder, "data"))}`,
    `db_engine = "sqlite"`,
    `replication_factor = ${copies}`,
    `rpc_bind_addr = "127.0.0.1:${rpcPort}"`,
    `rpc_public_addr = "127.0.0.1:${rpcPort}"`,
    `rpc_secret = "${rpcSecret}"`,
    `[s3_api]`,
    `s3_region = "${REGION}"`,
    `api_bind_addr = "127.0.0.1:${s3Port}"`,
    `[s3_web]`,
    `bind_addr = "127.0.0.1:${webPort}"`,
    `root_domain = ".localhost"`,
    `[admin]`,
    `api_bind_addr = "127.0.0.1:${adminPort}"`,
    `admin_token = "${adminToken}"`,
  ].join("\n");
}

/**
 * Calls Garage's admin API.
 *
 * @param call - The operation and its query, such as `GetBucketInfo?globalAlias=photos`.
 */
export async function garageCall<T>(admin: AdminAccess, call: string, body?: object): Promise<T> {
  const response = await directFetch(`${admin.endpoint}/v2/${call}`, {
    method: /^(Get|List)/.test(call) ? "GET" : "POST",
    headers: { authorization: `Bearer ${admin.token}` },
    body: body === undefined ? null : JSON.stringify(body),
  });
  const text = await response.text();
  if (!response.ok) throw new Error(`Garage ${call} failed with status ${response.status}: ${text}`);
  return JSON.parse(text === "" ? "null" : text) as T;
}
