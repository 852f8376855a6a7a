import { execFile } from "node:child_process";
import * as path from "node:path";
import { promisify } from "node:util";
import { median } from "../report/median";
import type { Scenario } from "./scenario";

interface Usage {
  readonly cpuMs: number;
  readonly modules: number;
}

async function usageOf(args: readonly string[]): Promise<Usage> {
  const preload = ["--require", path.join(__dirname, "report-usage.cjs")];
  // An empty environment has no compile cache.
  const { stderr } = await promisify(execFile)(process.execPath, [...preload, ...args], { env: {} });
  return JSON.parse(stderr) as Usage;
}

/** `pulumi-cosi --help` and `--version`, beside Node.js with an empty script. */
export const startup: Scenario = {
  columns: ["Build", "Command", "CPU ms", "Against Node.js", "Modules"],
  defaultSize: 9,
  async *rows(runs, { builds }) {
    const bare = { name: "–", command: "Node.js alone", args: ["/dev/null"], samples: [] as Usage[] };
    const commands = builds.flatMap(({ name, checkout }) =>
      ["--help", "--version"].map((flag) => ({
        name,
        command: `\`${flag}\``,
        args: [checkout.bin("pulumi-cosi"), flag],
        samples: [] as Usage[],
      })),
    );
    // The commands take turns, so that a change of the machine's load affects them all.
    for (let run = 0; run < runs; run++) {
      for (const { args, samples } of [bare, ...commands]) samples.push(await usageOf(args));
    }
    const cpuOf = (samples: readonly Usage[]) => median(samples.map(({ cpuMs }) => cpuMs));
    for (const { name, command, samples } of [bare, ...commands]) {
      const ratio = cpuOf(samples) / cpuOf(bare.samples);
      const modules = median(samples.map((sample) => sample.modules));
      yield [name, command, cpuOf(samples).toFixed(0), `${ratio.toFixed(1)}×`, modules];
    }
  },
};
