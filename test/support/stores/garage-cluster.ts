import { randomBytes } from "node:crypto";
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { freePorts } from "../../../tools/local/free-ports";
import { startProcess, type ManagedProcess } from "../../../tools/local/managed-process";
import { createRunFolder } from "../../../tools/local/run-folder";
import type { AdminAccess } from "../../../tools/local/store-access";
import { garageCall, garageConfig } from "../../../tools/local/stores/garage";
import { provideTool } from "../../../tools/toolchain/toolchain";

export interface GarageNode {
  readonly endpoint: string;
  readonly admin: AdminAccess;
  /** Kills the node. Its data remains. */
  kill(): Promise<void>;
  /** Starts the node if it is down, and waits until it responds. */
  start(): Promise<void>;
}

export interface GarageCluster {
  readonly nodes: readonly GarageNode[];
  /** Starts every node that is down, and waits until all are connected. */
  recover(): Promise<void>;
  /** Has the nodes exchange the writes that some have missed, which they otherwise do after half a minute. */
  synchronize(): Promise<void>;
  stop(): Promise<void>;
}

/** Starts real Garage nodes on loopback. Each has a copy of all data. */
export async function startGarageCluster(size: number): Promise<GarageCluster> {
  const { path } = await provideTool("garage", { report: () => undefined });
  const root = await createRunFolder("store");
  const shared = { adminToken: randomBytes(24).toString("hex"), rpcSecret: randomBytes(32).toString("hex") };
  const addresses: string[] = [];
  const nodes: GarageNode[] = [];

  async function addNode(folder: string): Promise<void> {
    const ports = await freePorts(4);
    const [s3, rpc, adminAddress] = ports.map((port) => `127.0.0.1:${port}`);
    const admin = { endpoint: `http://${adminAddress ?? ""}`, token: shared.adminToken };
    const config = join(folder, "garage.toml");
    await mkdir(folder);
    await writeFile(config, garageConfig({ ...shared, folder, ports, copies: size }));
    const status = () => garageCall<{ nodes: { id: string }[] }>(admin, "GetClusterStatus");
    let server: ManagedProcess | undefined;
    const node = {
      endpoint: `http://${s3 ?? ""}`,
      admin,
      async kill() {
        await server?.stop();
        server = undefined;
      },
      async start() {
        server ??= await startProcess({
          name: "garage",
          command: path,
          args: ["-c", config, "server"],
          env: { HOME: folder, RUST_LOG: "warn" },
          folder,
          stopSignal: "SIGKILL",
          ready: async () => (await status()).nodes.length > 0,
        });
      },
    };
    nodes.push(node);
    await node.start();
    addresses.push(`${(await status()).nodes[0]?.id ?? ""}@${rpc ?? ""}`);
  }

  async function untilAll(holds: (admin: AdminAccess) => Promise<boolean>): Promise<void> {
    for (const { admin } of nodes) while (!(await holds(admin))) await pause(100);
  }
  const health = (admin: AdminAccess) =>
    garageCall<{ connectedNodes: number; storageNodesUp: number }>(admin, "GetClusterHealth");

  async function recover(): Promise<void> {
    for (const node of nodes) await node.start();
    // A node that has failed to reach another one would wait half a minute before it tries again.
    for (const [index, { admin }] of nodes.entries())
      await garageCall(admin, "ConnectClusterNodes", addresses.toSpliced(index, 1));
    await untilAll(async (admin) => (await health(admin)).connectedNodes === size);
  }

  async function synchronize(): Promise<void> {
    for (const { admin } of nodes)
      await garageCall(admin, "LaunchRepairOperation?node=self", { repairType: "tables" });
  }

  async function stop(): Promise<void> {
    for (const node of nodes) await node.kill();
    await root.remove();
  }

  try {
    for (let index = 0; index < size; index++) await addNode(join(root.path, String(index)));
    await recover();
    const roles = addresses.map((address) => {
      const [id] = address.split("@");
      return { id, zone: "local", capacity: 2 ** 30, tags: [] };
    });
    for (const { admin } of nodes.slice(0, 1)) {
      await garageCall(admin, "UpdateClusterLayout", { roles });
      await garageCall(admin, "ApplyClusterLayout", { version: 1 });
    }
    await untilAll(async (admin) => (await health(admin)).storageNodesUp === size);
  } catch (error) {
    await stop();
    throw error;
  }
  return { nodes, recover, synchronize, stop };
}
