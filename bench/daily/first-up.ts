import { Stack } from "../../tools/local/stack";
import { measure } from "../measure/command";
import { startRealServers } from "../parts/real-servers";
import { sourceOf, type ProgramName } from "../programs";
import { withBuild, type Scenario } from "./scenario";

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
  async *rows(buckets, { builds }) {
    for (const build of builds) {
      await using servers = await startRealServers();
      const source = sourceOf(program).replace(/^const driver = .*$/m, servers.driver);
      const stack = await Stack.create({ source }, { ...servers.variables, BENCH_SIZE: String(buckets) });
      yield* await withBuild(build, stack, async () => {
        const rows = [];
        for (const [name, flags] of Object.entries({ first: [], unchanged: ["--expect-no-changes"] })) {
          const cost = await servers.counting(() => measure(stack, ["up", "--yes", ...flags]));
          const { cli, program: own, "provider host": host } = cost.byRole;
          const seconds = [
            cost.wallSeconds,
            cost.cpuSeconds,
            cli.cpuSeconds,
            own.cpuSeconds,
            host.cpuSeconds,
          ];
          const requests = [cost.apiRequests, cost.storeRequests];
          rows.push([build.name, buckets, name, ...seconds.map((value) => value.toFixed(1)), ...requests]);
        }
        return rows;
      });
    }
  },
});
