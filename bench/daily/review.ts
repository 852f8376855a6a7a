import * as path from "node:path";
import { measure, measureProgram } from "../measure/command";
import { createStack, withoutCheckpoints } from "../measure/stack";
import { withServers } from "../parts/servers";
import { up, withBuild, type Scenario } from "./scenario";

/** The review of new claims, and an `up --refresh` that changes nothing. */
export const review: Scenario = {
  columns: ["Build", "Claims", "`review`, CPU seconds", "`up --refresh`, CPU seconds"],
  defaultSize: 100,
  async *rows(claims, { builds }) {
    const size = { BENCH_SIZE: String(claims) };
    for (const build of builds) {
      yield await withServers(async (parts) =>
        withBuild(build, await createStack("claims", parts), async (stack) => {
          const { pulumi, env } = stack.environment;
          const PATH = [path.dirname(pulumi), env["PATH"]].join(path.delimiter);
          const args = [build.checkout.bin("pulumi-cosi"), "review"];
          const reviewed = await measureProgram(stack, process.execPath, args, { ...size, PATH });
          await measure(stack, up, { ...size, ...withoutCheckpoints });
          const refreshed = await measure(stack, [...up, "--refresh"], size);
          return [build.name, claims, reviewed.cpuSeconds.toFixed(1), refreshed.cpuSeconds.toFixed(1)];
        }),
      );
    }
  },
};
