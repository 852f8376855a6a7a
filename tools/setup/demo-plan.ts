import type { DemoOptions } from "../demo/options";
import type { StoreName } from "../local/store";
import { providePrebuilt } from "./provide-tools";
import {
  isStoreGiven,
  kubernetesPlugin,
  nodeTools,
  storeTools,
  toolsOfDemo,
  type Requirement,
} from "./required-tools";

/** In order of preference. Only the first can be built from source. */
const candidates = ["seaweedfs", "minio", "garage", "seaweedfs-4.18"] as const;

/**
 * Chooses the store and the parts of the demo that need no build, unless the user has selected others.
 *
 * @returns The arguments to add to the demo's, and the tools that remain to be installed.
 */
export async function planDemo(
  { claims, pods, store }: DemoOptions,
  userEnvironment: Readonly<NodeJS.ProcessEnv>,
  isPrebuilt: (name: Requirement) => Promise<boolean> = providePrebuilt,
): Promise<{ args: readonly string[]; tools: readonly Requirement[] }> {
  // A node needs a local cluster and store, even if the user supplies others.
  const environment = pods ? {} : userEnvironment;
  const args: string[] = [];
  const tools = [...toolsOfDemo(environment), ...(pods ? nodeTools : [])];
  if (store !== undefined) tools.push(storeTools[store]);
  else if (!isStoreGiven(environment)) {
    const prebuilt = await prebuiltStore(isPrebuilt);
    args.push("--store", prebuilt ?? "seaweedfs");
    if (prebuilt === undefined) tools.push(storeTools.seaweedfs);
  }
  if (claims || pods) tools.push(kubernetesPlugin);
  else if (await isPrebuilt(kubernetesPlugin)) args.push("--claims");
  return { args, tools };
}

/** The store of a demo without `--store`. After a demo, it needs no download and no build. */
export async function storeOfDemo(): Promise<StoreName> {
  return (await prebuiltStore(providePrebuilt)) ?? "seaweedfs";
}

async function prebuiltStore(isPrebuilt: typeof providePrebuilt): Promise<StoreName | undefined> {
  for (const name of candidates) if (await isPrebuilt(storeTools[name])) return name;
  return undefined;
}
