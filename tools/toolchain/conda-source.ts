import { rmdir } from "node:fs/promises";
import { join } from "node:path";

import { lastLines, runChild } from "../setup/run-child.mjs";
import { addEntry } from "./cache-entry";
import type { CondaRecipe, Tool } from "./tool";
import { isOffline, type ToolSource } from "./tool-source";
import { isExecutable } from "./user-source";

function prefixOf(cache: string, conda: CondaRecipe): string {
  return join(cache, "conda", `${conda.package}-${conda.version}-${process.platform}-${process.arch}`);
}

/** The path of a tool that an earlier run installed from conda-forge. */
export async function findCondaTool(cache: string, { name, conda }: Tool): Promise<string | undefined> {
  if (conda === undefined) return undefined;
  const path = join(prefixOf(cache, conda), "bin", conda.program ?? name);
  return (await isExecutable(path)) ? path : undefined;
}

/** Installs a tool from conda-forge into the cache folder, if `micromamba` is on PATH. */
export function condaSource(cache: string, env: Readonly<NodeJS.ProcessEnv>): ToolSource {
  return {
    label: "conda-forge",
    description: "conda-forge",
    find: async (tool, report) => {
      const { conda } = tool;
      if (conda === undefined) return { reason: "it has no suitable version" };
      const log = join(cache, "logs", `${tool.name}-micromamba.log`);
      const spec = `${conda.package}==${conda.version}`;
      try {
        const path = await addEntry(prefixOf(cache, conda), {
          find: () => findCondaTool(cache, tool),
          make: async (prefix) => {
            const args = [
              "create",
              "--prefix",
              prefix,
              "--yes",
              "--override-channels",
              "--channel=conda-forge",
              spec,
              ...(conda.companions ?? []).map((name) =>
                name.includes("==") ? name : `${name}==${conda.version}`,
              ),
            ];
            if (isOffline(env)) args.push("--offline");
            // micromamba rejects an existing folder that is not an environment.
            await rmdir(prefix);
            const { code } = await runChild("micromamba", args, { env, log });
            if (code !== 0) throw new Error(`micromamba cannot install ${spec}:\n${await lastLines(log, 5)}`);
          },
          onWait: (pid) => {
            report(`waiting for another run (pid ${pid}) that installs ${spec}`);
          },
        });
        return { path, version: conda.version };
      } catch (error) {
        return {
          reason: error instanceof Error ? error.message : String(error),
          remedy: `put micromamba on your PATH and check that it can install ${spec} from conda-forge`,
        };
      }
    },
  };
}
