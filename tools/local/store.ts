import { randomBytes } from "node:crypto";

import { storesOfTests } from "../setup/required-tools";
import type { Report } from "../toolchain/tool-source";
import { withFreePorts } from "./free-ports";
import { givenStore } from "./given-store";
import { startIngress } from "./ingress";
import { startProcess, type ManagedProcess } from "./managed-process";
import { createRunFolder } from "./run-folder";
import { reachedAt, serversOf, type LocalStore, type Store, type StoreAccess } from "./store-access";
import { ceph } from "./stores/ceph";
import { garage } from "./stores/garage";
import { minio } from "./stores/minio";
import { rustfs } from "./stores/rustfs";
import { seaweedfs, seaweedfs418 } from "./stores/seaweedfs";
import { versitygw } from "./stores/versitygw";

const RECIPES = {
  seaweedfs,
  "seaweedfs-4.18": seaweedfs418,
  minio,
  garage,
  ceph: ceph("ceph"),
  "ceph-18": ceph("ceph-18"),
  "ceph-20": ceph("ceph-20"),
  versitygw,
  rustfs,
};

export type StoreName = keyof typeof RECIPES;

/** The stores that the store suite and the benchmark run on. */
export const STORE_NAMES = storesOfTests("test:integration", process.env);

/** With the value 1, every local store is reached through Traefik, without TLS. */
export const behindTraefikVariable = "PULUMI_COSI_TEST_BEHIND_TRAEFIK";

/** Validates the value of a `--store` option. */
export function parseStoreName(value: string): StoreName {
  const names = Object.keys(RECIPES) as readonly StoreName[];
  const name = names.find((known) => known === value);
  if (name === undefined) throw new Error(`Unknown store "${value}". Use one of: ${names.join(", ")}.`);
  return name;
}

/** Returns the store that `PULUMI_COSI_TEST_S3_ENDPOINT` names, or else starts SeaweedFS. Both have the IAM API. */
export async function startStore(): Promise<Store> {
  return givenStore(process.env) ?? startLocalStore("seaweedfs");
}

/**
 * Starts an empty single-node store on 127.0.0.1. Several can run side by side.
 *
 * @param region Only MinIO enforces it.
 * @param variables Added to the environment of its processes.
 * @throws ToolUnavailableError when its programs are not available on this platform.
 */
export function startLocalStore(
  name: StoreName,
  report: Report = () => undefined,
  region = "us-east-1",
  variables: Readonly<Record<string, string>> = {},
): Promise<LocalStore> {
  const recipe = RECIPES[name];
  return withFreePorts(recipe.ports, async (ports) => {
    const folder = await createRunFolder("store");
    const access: StoreAccess = {
      endpoint: `http://127.0.0.1:${ports[0] ?? 0}`,
      region,
      accessKeyId: randomBytes(10).toString("hex").toUpperCase(),
      secretAccessKey: randomBytes(20).toString("hex"),
    };
    const newestFirst: ManagedProcess[] = [];
    const starts: (() => Promise<void>)[] = [];
    const restart = async () => {
      for (const server of newestFirst.splice(0)) await server.stop();
      for (const start of starts) await start();
    };
    const stop = async () => {
      for (const server of newestFirst) await server.stop();
      await folder.remove();
    };
    try {
      const started = await recipe.start({
        folder: folder.path,
        ports,
        access,
        report,
        start: async (options) => {
          const env = { ...(options.env ?? process.env), ...variables };
          const start = async () => {
            // The data is discarded, and a graceful shutdown takes up to ten seconds.
            newestFirst.unshift(
              await startProcess({ ...options, env, folder: folder.path, stopSignal: "SIGKILL" }),
            );
          };
          starts.push(start);
          await start();
        },
      });
      const store = {
        ...access,
        ...started,
        product: recipe.product,
        backend: recipe.backend,
        folder: folder.path,
        local: true,
        restart,
        stop,
      };
      return process.env[behindTraefikVariable] === "1" ? await behindTraefik(store) : store;
    } catch (error) {
      await stop();
      throw error;
    }
  });
}

async function behindTraefik(store: LocalStore): Promise<LocalStore> {
  const ingress = await startIngress("traefik", serversOf(store));
  return { ...reachedAt(store, ingress.urlOf), stop: () => ingress.stop().then(store.stop) };
}
