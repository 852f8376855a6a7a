/** Measures `pulumi-cosi inventory` on MinIO. The arguments are growing numbers of buckets, each with one account. */
import { execFile } from "node:child_process";
import * as path from "node:path";
import { promisify } from "node:util";
import { pLimit } from "../../gen/libraries";
import { errorText } from "../../provider/util/error-text";
import { FakeClaimsApi } from "../../test/support/kubernetes/fake-claims-api";
import type { InventoryReport } from "../../test/support/stores/inventory";
import { startStoreDriver } from "../../test/support/stores/store-driver";
import { startLocalStore } from "../../tools/local/store";
import { driverEnvironment } from "../../tools/local/store-access";

const cli = path.join(__dirname, "..", "..", "dist", "cli", "main.js");

const printCpuTime = `data:text/javascript,process.on("exit", () => {
  const { user, system } = process.cpuUsage();
  console.error("CPU seconds:", (user + system) / 1e6);
});`;

async function main(args: readonly string[], stops: (() => unknown)[]): Promise<void> {
  if (!args.every((arg) => /^[1-9]\d*$/.test(arg)))
    throw new Error("Usage: npm run bench:inventory -- [buckets ...]");
  const store = await startLocalStore("minio");
  stops.unshift(() => store.stop());
  const driver = await startStoreDriver(store);
  stops.unshift(() => driver.stop());
  // The cluster has no claims, which is the most expensive case: each bucket's keys decide its status.
  const api = await FakeClaimsApi.start();
  stops.unshift(() => {
    api.stop();
  });
  const commands = { inventory: [], "inventory --claims": ["--claims", "--kubeconfig", api.kubeconfig] };

  console.log("| Buckets and accounts | Command | CPU seconds | Seconds |\n|--:|---|--:|--:|");
  let created = 0;
  for (const size of args.length === 0 ? [200, 2000] : args.map(Number)) {
    const names = Array.from({ length: size - created }, () => `bucket-${++created}`);
    await pLimit(8).map(names, async (name) => {
      await driver.client.create(name);
      await driver.grant(name, `ba-${name}`);
    });
    for (const [name, flags] of Object.entries(commands)) {
      const start = performance.now();
      const { stdout, stderr } = await promisify(execFile)(
        process.execPath,
        ["--import", printCpuTime, cli, "inventory", "--json", ...flags],
        { cwd: path.dirname(api.kubeconfig), env: driverEnvironment(store), maxBuffer: Infinity },
      );
      const seconds = (performance.now() - start) / 1000;
      const { buckets } = JSON.parse(stdout) as InventoryReport;
      const expected = flags.length === 0 ? "foreign" : "in-use";
      if (buckets.filter(({ status }) => status === expected).length !== created)
        throw new Error(`${name} did not list ${created} buckets as ${expected}. ${stderr}`);
      const cpuSeconds = Number(/^CPU seconds: (.*)$/m.exec(stderr)?.[1]);
      console.log(`| ${[created, name, cpuSeconds.toFixed(1), seconds.toFixed(1)].join(" | ")} |`);
    }
  }
}

const stops: (() => unknown)[] = [];
void main(process.argv.slice(2), stops)
  .catch((error: unknown) => {
    console.error(errorText(error));
    process.exitCode = 1;
  })
  .then(async () => {
    for (const stop of stops) await stop();
  });
