import { providePrebuilt } from "./provide-tools";
import { isStoreGiven, storeTools, type Requirement } from "./required-tools";

/** In order of preference. Only the first can be built from source. */
const candidates = ["seaweedfs", "minio", "garage", "seaweedfs-4.18"] as const;

/**
 * Chooses a store that needs no build, unless the user has selected or supplied one.
 *
 * @returns The arguments to add to the demo's, and the tools that remain to be installed.
 */
export async function chooseDemoStore(
  args: readonly string[],
  environment: Readonly<NodeJS.ProcessEnv>,
  isPrebuilt: (name: Requirement) => Promise<boolean> = providePrebuilt,
): Promise<{ args: readonly string[]; tools: readonly Requirement[] }> {
  const selected = /(?:^| )--store[ =]?(\S*)/.exec(args.join(" "))?.[1];
  if (selected !== undefined) {
    // The demo itself rejects an unknown name.
    return {
      args: [],
      tools: Object.entries(storeTools).flatMap(([name, tool]) => (name === selected ? [tool] : [])),
    };
  }
  if (isStoreGiven(environment)) return { args: [], tools: [] };
  for (const name of candidates) {
    if (await isPrebuilt(storeTools[name])) return { args: ["--store", name], tools: [] };
  }
  return { args: ["--store", "seaweedfs"], tools: [storeTools.seaweedfs] };
}
