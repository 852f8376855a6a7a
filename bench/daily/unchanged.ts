import * as fs from "node:fs";
import * as path from "node:path";
import type { Stack } from "../../tools/local/stack";
import { measure } from "../measure/command";
import { createStack, withoutCheckpoints } from "../measure/stack";
import { withServers } from "../parts/servers";
import { up, withBuild, type Scenario } from "./scenario";

/** The file backend keeps a copy of each checkpoint, with a timestamp after its name. */
const keepingCheckpoints = { PULUMI_DIY_BACKEND_RETAIN_CHECKPOINTS: "true" };

/** The size of each kept checkpoint, in bytes. */
function keptCheckpoints({ environment }: Stack): number[] {
  const folder = path.join(environment.backend, ".pulumi", "stacks");
  return fs
    .readdirSync(folder, { recursive: true, encoding: "utf8" })
    .filter((name) => /\.json\.\d+$/.test(name))
    .map((name) => fs.statSync(path.join(folder, name)).size);
}

/** The first unchanged `up` after the create of AppBuckets. */
export const unchanged: Scenario = {
  columns: ["Build", "AppBuckets", "Checkpoints", "MB written", "CPU seconds"],
  defaultSize: 20,
  async *rows(buckets, { builds }) {
    const size = { BENCH_SIZE: String(buckets) };
    for (const build of builds) {
      yield await withServers(async (parts) =>
        withBuild(build, await createStack("app-buckets", parts), async (stack) => {
          await measure(stack, up, { ...size, ...withoutCheckpoints });
          const cost = await measure(stack, [...up, "--expect-no-changes"], {
            ...size,
            ...keepingCheckpoints,
          });
          const sizes = keptCheckpoints(stack);
          const megabytes = sizes.reduce((sum, bytes) => sum + bytes, 0) / 1e6;
          return [build.name, buckets, sizes.length, megabytes.toFixed(1), cost.cpuSeconds.toFixed(1)];
        }),
      );
    }
  },
};
