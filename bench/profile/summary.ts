import * as fs from "node:fs";
import * as path from "node:path";

/** The relevant fields of a V8 CPU profile. */
interface Profile {
  readonly nodes: readonly {
    readonly id: number;
    readonly callFrame: { readonly functionName: string; readonly url: string };
  }[];
  readonly samples: readonly number[];
  readonly timeDeltas: readonly number[];
}

/** CPU seconds by package name. */
export type ByPackage = Readonly<Record<string, number>>;

/** Sums the profiles of a role (`host` or `program`) in a folder, excluding idle time. */
export function summarise(folder: string, role: string): ByPackage {
  const seconds: Record<string, number> = {};
  for (const file of fs.readdirSync(folder)) {
    if (!file.startsWith(`${role}-`)) continue;
    const profile = JSON.parse(fs.readFileSync(path.join(folder, file), "utf8")) as Profile;
    const owners = new Map(profile.nodes.map(({ id, callFrame }) => [id, ownerOf(callFrame)]));
    profile.samples.forEach((id, index) => {
      const owner = owners.get(id) ?? "other";
      seconds[owner] = (seconds[owner] ?? 0) + (profile.timeDeltas[index] ?? 0) / 1e6;
    });
  }
  delete seconds["(idle)"];
  return Object.fromEntries(Object.entries(seconds).sort(([, a], [, b]) => b - a));
}

function ownerOf({ functionName, url }: { functionName: string; url: string }): string {
  if (/^\((idle|garbage collector|program|root)\)$/.test(functionName)) return functionName;
  if (url.startsWith("node:") || url === "") return "node";
  const inModules = /node_modules\/((?:@[^/]+\/)?[^/]+)(?!.*node_modules\/)/.exec(url)?.[1];
  return inModules ?? "pulumi-cosi";
}
