import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import type { Stack } from "../../tools/local/stack";
import { providePulumiBin } from "../../tools/toolchain/pulumi-bin";
import { measureProgram } from "../measure/command";
import { createStack } from "../measure/stack";
import { withServers } from "../parts/servers";
import { withBuild, type Scenario } from "./scenario";

/** Puts another CLI beside the stack's hosts, where it looks for them. @returns Its path. */
async function withHostsOf({ environment }: Stack, cli: string): Promise<string> {
  const bin = path.dirname(environment.pulumi);
  const hosts = fs.readdirSync(bin).flatMap((name) => (name === "pulumi" ? [] : path.join(bin, name)));
  return path.join(await providePulumiBin(environment.folder, [cli, ...hosts]), path.basename(cli));
}

/** The first preview of claims. Another CLI previews this checkout too. */
export const preview: Scenario = {
  columns: ["Build", "Pulumi CLI", "Claims", "CPU seconds", "Of those, in the CLI"],
  defaultSize: 50,
  async *rows(claims, { builds, pulumi: other }) {
    const runs = builds.flatMap((build, index) => [
      { build, cli: undefined },
      ...(index === 0 && other !== undefined ? [{ build, cli: other }] : []),
    ]);
    yield* await withServers(async (parts) => {
      const rows = [];
      for (const { build, cli } of runs) {
        const row = await withBuild(build, await createStack("claims", parts), async (stack) => {
          const { env, pulumi: pinned } = stack.environment;
          const pulumi = cli === undefined ? pinned : await withHostsOf(stack, cli);
          const version = execFileSync(pulumi, ["version"], { env, encoding: "utf8" }).trim();
          const size = { BENCH_SIZE: String(claims) };
          const { cpuSeconds, byRole } = await measureProgram(
            stack,
            pulumi,
            ["--non-interactive", "preview"],
            size,
          );
          return [build.name, version, claims, cpuSeconds.toFixed(1), byRole.cli.cpuSeconds.toFixed(1)];
        });
        rows.push(row);
      }
      return rows;
    });
  },
};
