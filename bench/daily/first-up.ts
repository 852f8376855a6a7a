import { Stack } from "../../tools/local/stack";
import { measure } from "../measure/command";
import { startRealServers } from "../parts/real-servers";
import { sourceOf, type ProgramName } from "../programs";
import { median } from "../report/median";
import { withBuild, type Build, type Scenario } from "./scenario";

/**
 * A first `pulumi up --yes` as users run it, and an unchanged one: with ts-node's type check, the preview and
 * checkpoints, on MinIO with the bundled driver.
 */
export const firstUp = (program: ProgramName): Scenario => ({
  columns: [
    "Build",
    "Buckets",
    "`up`",
    "Seconds",
    "CPU seconds",
    "CLI",
    "Program",
    "Providers",
    "API requests",
    "Store requests",
  ],
  defaultSize: 50,
  async *rows(buckets, { builds, repeats }) {
    const samples = new Map(builds.map((build) => [build, [] as number[][][]]));
    // The order alternates, so that a machine which gets faster or slower favours no build.
    for (let run = 0; run < repeats; run += 1)
      for (const build of run % 2 === 0 ? builds : builds.toReversed())
        samples.get(build)?.push(await measureUpdates(build, program, buckets));
    for (const [build, runs] of samples) {
      for (const [row, name] of Object.keys(updates).entries()) {
        const figures = (runs[0]?.[row] ?? []).map((_, column) =>
          median(runs.map((run) => run[row]?.[column] ?? NaN)),
        );
        yield [build.name, buckets, name, ...figures.map((value) => Number(value.toFixed(1)))];
      }
    }
  },
});

const updates = { first: [], unchanged: ["--expect-no-changes"] };

/** @returns The figures of each of the {@link updates}, on new servers. */
async function measureUpdates(build: Build, program: ProgramName, buckets: number): Promise<number[][]> {
  await using servers = await startRealServers();
  const source = sourceOf(program).replace(/^const driver = .*$/m, servers.driver);
  const stack = await Stack.create({ source }, { ...servers.variables, BENCH_SIZE: String(buckets) });
  return await withBuild(build, stack, async () => {
    const rows = [];
    for (const flags of Object.values(updates)) {
      const cost = await servers.counting(() => measure(stack, ["up", "--yes", ...flags]));
      const { cli, program: own, "provider host": host } = cost.byRole;
      const seconds = [cost.wallSeconds, cost.cpuSeconds, cli.cpuSeconds, own.cpuSeconds, host.cpuSeconds];
      rows.push([...seconds, cost.apiRequests, cost.storeRequests]);
    }
    return rows;
  });
}
