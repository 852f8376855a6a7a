/** Measures what teams run every day on claims: `review` and `up --refresh`. docs/performance.md describes the method. */
import * as fs from "node:fs";
import * as path from "node:path";
import { parseArgs } from "node:util";
import { errorText } from "../../provider/util/error-text";
import { Checkout } from "../../test/compat/support/checkout";
import { measure, measureProgram } from "../measure/command";
import { createStack, withoutCheckpoints } from "../measure/stack";
import type { Parts } from "../measure/step";
import { withServers } from "../parts/servers";
import { toolBuilds } from "../report/tool-builds";

/** @returns The CPU seconds of the review of `n` new claims, and of an `up --refresh` that changes nothing. */
async function measureCheckout(parts: Parts, checkout: Checkout, n: string): Promise<number[]> {
  const stack = await createStack("claims", parts);
  try {
    const modules = path.join(stack.folder, "node_modules");
    fs.unlinkSync(modules);
    fs.symlinkSync(path.join(checkout.root, "node_modules"), modules);
    const size = { BENCH_SIZE: n };
    const PATH = [path.dirname(stack.environment.pulumi), stack.environment.env["PATH"]].join(path.delimiter);
    const review = await measureProgram(stack, process.execPath, [checkout.bin("pulumi-cosi"), "review"], {
      ...size,
      PATH,
    });
    const up = ["up", "--yes", "--skip-preview"];
    await measure(stack, up, { ...size, ...withoutCheckpoints });
    const refresh = await measure(stack, [...up, "--refresh"], size);
    return [review.cpuSeconds, refresh.cpuSeconds];
  } finally {
    await stack.remove();
  }
}

async function main(): Promise<void> {
  const { values, positionals } = parseArgs({
    options: { against: { type: "string" } },
    allowPositionals: true,
  });
  if (!positionals.every((n) => /^[1-9]\d*$/.test(n)))
    throw new Error("Usage: npm run bench:daily -- [--against <built checkout>] [claims ...]");
  const builds = {
    "This checkout": Checkout.current,
    ...(values.against !== undefined && { [values.against]: new Checkout(values.against) }),
  };
  console.log("| Claims | Build | `review`, CPU seconds | `up --refresh`, CPU seconds |\n|--:|---|--:|--:|");
  for (const n of positionals.length === 0 ? ["10", "100"] : positionals) {
    for (const [name, checkout] of Object.entries(builds)) {
      const seconds = await withServers((parts) => measureCheckout(parts, checkout, n));
      console.log(`| ${[n, name, ...seconds.map((each) => each.toFixed(1))].join(" | ")} |`);
    }
  }
  console.log(`\n${await toolBuilds()}`);
}

main().then(
  () => process.exit(0),
  (error: unknown) => {
    console.error(errorText(error));
    process.exit(1);
  },
);
