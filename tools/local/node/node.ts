import { once } from "node:events";
import { chown, mkdir, readFile, realpath, writeFile } from "node:fs/promises";
import { createServer } from "node:net";
import { dirname, join } from "node:path";
import { build } from "esbuild";

import { linkOrCopy } from "../../toolchain/pulumi-bin";
import { provideTool } from "../../toolchain/toolchain";
import { ApiServer } from "../api-server";
import type { LocalControlPlane } from "../control-plane";
import { freePorts } from "../free-ports";
import { untilReady } from "../managed-process";
import { createRunFolder } from "../run-folder";
import {
  API_SERVICE,
  configurationFiles,
  INIT_SCRIPT,
  NODE_ADDRESS,
  NODE_NAME,
  PAUSE_IMAGE,
} from "./configuration";
import { importImage, type Image } from "./images";
import { nodeOwner, requireNamespaces, startInNamespaces } from "./namespaces";
import { startRelay, type Address } from "./relay";
import { provideContainerRuntime } from "./runtime-programs";

/** A running kubelet and containerd. */
export interface LocalNode {
  /** The parent of all its processes. */
  readonly pid: number;
  /** Its run folder, which has the log. */
  readonly folder: string;
  /** Makes an image, or the Docker archive at a path, available to Pods. The node cannot pull any. */
  readonly addImage: (image: Image | string) => Promise<void>;
  readonly stop: () => Promise<void>;
}

/** @throws ToolUnavailableError with the reason if this platform cannot run a node. */
export async function requireNode(): Promise<void> {
  await requireNamespaces();
  await provideContainerRuntime();
  for (const name of ["kubelet", "kube-scheduler"] as const) await provideTool(name);
}

/**
 * Starts a node in namespaces of its own, and waits until it is ready. It has no network interface to the host. Its only
 * connections are relayed through Unix sockets: to the API server, from it to the kubelet, and to `ports`.
 *
 * @param plane - Started with the option `workloads`.
 * @param ports - Ports of the host's loopback, which Pods reach at {@link NODE_ADDRESS}.
 */
export async function startNode(plane: LocalControlPlane, ports: readonly number[]): Promise<LocalNode> {
  const { programs } = await provideContainerRuntime();
  const kubelet = await provideTool("kubelet");
  const { path: folder, remove } = await createRunFolder("node");
  const cleanups: (() => unknown)[] = [remove];
  const stop = async () => {
    for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
  };
  try {
    const [kubeletPort = 0] = await freePorts(1);
    const relays = relaysOf(folder, Number(new URL(plane.server).port), kubeletPort, ports);
    await fillFolder(
      folder,
      { ...programs, kubelet: kubelet.path, node: process.execPath },
      {
        ...configurationFiles(kubeletPort),
        kubeconfig: await readFile(plane.kubeconfig, "utf8"),
        "client-ca.crt": await readFile(plane.kubeletClientCaFile, "utf8"),
        "relays.json": JSON.stringify(relays.inside),
        "agent.js": await bundle(join(__dirname, "agent.ts")),
      },
    );
    for (const [from, to] of relays.outside) cleanups.push(await startRelay(from, to));
    const parent = createServer().listen({ path: join(folder, "parent.sock"), writableAll: true });
    await once(parent, "listening");
    cleanups.push(() => parent.close());

    const node = await startInNamespaces(folder, INIT_SCRIPT);
    cleanups.push(node.stop);
    await untilReady(node, {
      ready: () => isReady(new ApiServer(plane.kubeconfig)),
      readyTimeoutMs: 120_000,
    });
    const addImage = (image: Image | string) =>
      importImage(programs.ctr, join(folder, "containerd.sock"), image);
    await addImage({
      name: PAUSE_IMAGE,
      command: [programs.busybox, "sh", "-c", "trap exit TERM; sleep 1000000 & wait"],
    });
    return { pid: node.pid, folder, addImage, stop };
  } catch (error) {
    await stop();
    throw error;
  }
}

/** Bundles a script with its dependencies, because the node cannot read the repository. */
export async function bundle(script: string): Promise<string> {
  const { outputFiles } = await build({
    entryPoints: [script],
    bundle: true,
    platform: "node",
    write: false,
    logLevel: "error",
  });
  return outputFiles.map(({ text }) => text).join("");
}

type Relay = readonly [from: Address, to: Address];

/** Each connection passes two relays, which share a socket in the run folder. */
function relaysOf(
  folder: string,
  apiPort: number,
  kubeletPort: number,
  ports: readonly number[],
): Record<"inside" | "outside", Relay[]> {
  const loopback = (port: number) => ({ host: "127.0.0.1", port });
  const inner = (port: number) => ({ path: `${port}.sock` });
  const outer = (port: number) => ({ path: join(folder, `${port}.sock`) });
  return {
    inside: [
      [loopback(apiPort), inner(apiPort)],
      [API_SERVICE, inner(apiPort)],
      ...ports.map((port): Relay => [{ host: NODE_ADDRESS, port }, inner(port)]),
      [inner(kubeletPort), loopback(kubeletPort)],
    ],
    outside: [
      ...[apiPort, ...ports].map((port): Relay => [outer(port), loopback(port)]),
      [loopback(kubeletPort), outer(kubeletPort)],
    ],
  };
}

/** The node's owner may be unable to read the cache, so the folder also gets the programs. */
async function fillFolder(
  folder: string,
  programs: Readonly<Record<string, string>>,
  files: Readonly<Record<string, string>>,
): Promise<void> {
  const paths = Object.keys(files).map((name) => join(folder, name));
  const folders = new Set([join(folder, "bin"), ...paths.map((path) => dirname(path))]);
  for (const path of folders) await mkdir(path, { recursive: true });
  for (const [name, text] of Object.entries(files)) await writeFile(join(folder, name), text);
  for (const [name, path] of Object.entries(programs))
    await linkOrCopy(await realpath(path), join(folder, "bin", name));
  if (nodeOwner === undefined) return;
  for (const path of [...folders, ...paths]) await chown(path, nodeOwner.uid, nodeOwner.gid);
}

async function isReady(api: ApiServer): Promise<boolean> {
  const [, row] = await api.table(`/api/v1/nodes/${NODE_NAME}`);
  return row?.[1] === "Ready";
}
