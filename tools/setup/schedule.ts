import { tierOf } from "../../test/tiers";
import { closureOf, type ImportGraph } from "./import-graph";

/** Test files that run in one mocha process, in this order. */
export interface Batch {
  readonly files: readonly string[];
  readonly isUnit: boolean;
  /** The expected duration. */
  readonly seconds: number;
}

/** Part `index` of `count`, starting at 1. */
export interface Shard {
  readonly index: number;
  readonly count: number;
}

type Kind = "unit" | "sharedServer" | "borrowedServer" | "pulumi" | "stores" | "integration";

interface Grouping {
  /** The number of batches for a number of files. */
  readonly batches: (files: number) => number;
  /** The expected duration of a file that has not been measured. */
  readonly seconds: number;
}

const GROUPINGS: Readonly<Record<Kind, Grouping>> = {
  unit: { batches: (files) => files / 15, seconds: 4 },
  // One API server for each worker of a machine with two cores.
  sharedServer: { batches: (files) => Math.min(files / 5, 4), seconds: 20 },
  borrowedServer: { batches: (files) => Math.min(files / 3, 3), seconds: 30 },
  pulumi: { batches: (files) => files, seconds: 150 },
  stores: { batches: (files) => files / 4, seconds: 60 },
  integration: { batches: (files) => files / 8, seconds: 25 },
};

function kindOf(file: string, graph: ImportGraph): Kind {
  const tier = tierOf(file);
  if (tier === "test:unit") return "unit";
  // These take minutes each, so an interrupted run loses less if each has its own process.
  if (tier === "test:full") return "pulumi";
  // These create millions of promises, which every AsyncLocalStorage of an earlier file would slow.
  if (/^test\/integration\/sequences\/(fakes|generated)\.test\.ts$/.test(file)) return "pulumi";
  const loaded = closureOf(file, (each) => graph.get(each));
  // Many of these load the helpers for Pulumi without running it.
  if (loaded.has("test/support/kubernetes/shared-cluster.ts")) return "sharedServer";
  if (loaded.has("tools/toolchain/pulumi-environment.ts")) return "pulumi";
  if (loaded.has("test/support/kubernetes/borrowed-cluster.ts")) return "borrowedServer";
  return file.startsWith("test/integration/stores/") ? "stores" : "integration";
}

/**
 * Groups files into batches, longest first. Neither the durations nor the machine decide which files share a process,
 * so a failure that depends on an earlier file repeats everywhere.
 *
 * @param durations - Measured seconds by file.
 */
export function batchesOf(
  all: readonly string[],
  graph: ImportGraph,
  durations: ReadonlyMap<string, number>,
): Batch[] {
  const tiers = Map.groupBy(all.toSorted(), tierOf).values();
  const kinds = [...tiers].flatMap((files) => [...Map.groupBy(files, (file) => kindOf(file, graph))]);
  const batches = kinds.flatMap(([kind, files]) => {
    const { batches: countFor, seconds } = GROUPINGS[kind];
    const count = Math.ceil(countFor(files.length));
    // Neighbouring files load the same modules and use the same CRDs.
    const groups = Map.groupBy(files, (_, at) => Math.floor((at * count) / files.length));
    return [...groups.values()].map((group) => ({
      files: group,
      isUnit: kind === "unit",
      seconds: group.reduce((sum, file) => sum + (durations.get(file) ?? seconds), 0),
    }));
  });
  return batches.sort((one, other) => other.seconds - one.seconds);
}

/** The batches of one shard. Each batch goes to the shard with the least work so far. */
export function shardOf(batches: readonly Batch[], { index, count }: Shard): Batch[] {
  const loads = Array.from({ length: Math.min(count, batches.length) }, () => 0);
  return batches.filter(({ seconds }) => {
    const least = Math.min(...loads);
    const chosen = loads.indexOf(least);
    loads[chosen] = least + seconds;
    return chosen === index - 1;
  });
}

/** @throws Error unless the text is `I/N` with I from 1 to N. */
export function parseShard(text: string): Shard {
  const [index = 0, count = 0] = /^(\d+)\/(\d+)$/.exec(text)?.slice(1).map(Number) ?? [];
  if (index >= 1 && index <= count) return { index, count };
  throw new Error(`Invalid --shard "${text}". Use I/N with I from 1 to N, such as 2/4.`);
}

/** Reads the first two columns of the times file: elapsed seconds and a path. */
export function parseDurations(text: string): Map<string, number> {
  const lines = text.matchAll(/^(\d+(?:\.\d+)?)\t([^\t\n]+)/gm);
  return new Map([...lines].map(([, seconds, file = ""]) => [file, Number(seconds)]));
}
