/** Compares the package with a baseline of plain resources. docs/performance.md describes the method. */
import * as fs from "node:fs";
import * as path from "node:path";
import { errorText } from "../provider/util/error-text";
import { Cluster } from "../test/support/end-to-end/cluster";
import { benchArguments, usage, type BenchArguments } from "./arguments";
import { measure } from "./measure/command";
import { commands, type Parts } from "./measure/cycle";
import { shapeOf, type Shape } from "./measure/shape";
import { createStack, measurePair, type Sample } from "./measure/size";
import { ApiReader } from "./parts/api-reader";
import { DriverProcess } from "./parts/driver-process";
import { profileOf } from "./profile/profile";
import { tableOf } from "./report/table";

async function main(options: BenchArguments): Promise<void> {
  if (options.profile) {
    for (const n of options.sizes) console.log(`\n${await withServers((parts) => profileOf(parts, n))}`);
    return;
  }
  fs.mkdirSync(path.dirname(options.results), { recursive: true });
  const shape = await withServers(claimShape);
  const samples: Sample[] = [];
  for (const n of options.sizes) {
    for (const variant of options.variants(n)) {
      for (let run = 0; run < options.repeats(n); run++) {
        console.log(`${n} claims, ${variant}`);
        samples.push(
          ...(await withServers((parts) =>
            measurePair(parts, { n, variant }, shape, options.upOnly ? ["up"] : commands),
          )),
        );
        fs.writeFileSync(options.results, JSON.stringify(samples));
      }
    }
  }
  console.log(`\n${tableOf(samples)}\n\nRaw measurements: ${options.results}`);
}

/** Runs an action against a new API server and a new driver. */
async function withServers<Result>(action: (parts: Parts) => Promise<Result>): Promise<Result> {
  const cluster = await Cluster.start({ controllerManager: false });
  const driver = await DriverProcess.start();
  try {
    const namespace = "bench";
    await cluster.installDefinitions();
    await cluster.createNamespace(namespace);
    const { kubeconfig } = cluster.plane;
    return await action({ kubeconfig, api: new ApiReader(kubeconfig), driver, namespace });
  } finally {
    await driver.stop();
    await cluster.stop();
  }
}

/** Counts the resources that one more claim adds, so that the baseline can declare as many. */
async function claimShape(parts: Parts): Promise<Shape> {
  const stack = await createStack("claims", parts);
  const resources = async (n: number) => {
    await measure(stack, ["up", "--yes", "--skip-preview"], { BENCH_CLAIMS: String(n) });
    return (await stack.state()).resources;
  };
  try {
    return shapeOf(await resources(1), await resources(2));
  } finally {
    await stack.remove();
  }
}

function given(): BenchArguments | undefined {
  try {
    return benchArguments(process.argv.slice(2));
  } catch (error) {
    console.error(`${errorText(error)}\n${usage}`);
    return undefined;
  }
}

const options = given();
void (async () => {
  try {
    if (options !== undefined) await main(options);
    process.exit(options === undefined ? 2 : 0);
  } catch (error) {
    console.error(errorText(error));
    process.exit(1);
  }
})();
