/** `npm run bench:refresh [-- --buckets N]`: counts the driver calls and credential probes of a preview and a refresh. */
import { parseArgs } from "node:util";
import { startFaultProxy } from "../../test/drivers/s3/support/fault-proxy";
import { Stack } from "../../tools/local/stack";
import { startLocalStore } from "../../tools/local/store";
import { driverEnvironment } from "../../tools/local/store-access";
import { toolBuilds } from "../report/tool-builds";

const program = (buckets: number) => `
import * as cosi from "pulumi-cosi/core";

const driver = new cosi.Driver("store", { command: ["cosi-driver-s3"], verifyCredentials: true });
const settings = { versioning: true, lifecycleRules: [{ id: "old", expirationDays: 30 }], tags: { team: "shop" } };
for (let index = 0; index < ${buckets}; index++) {
  new cosi.BucketAccess("access-" + index, { bucket: new cosi.Bucket("bucket-" + index, { driver, settings }) });
}
`;

async function main(): Promise<void> {
  const buckets = Number(
    parseArgs({ options: { buckets: { type: "string", default: "50" } } }).values.buckets,
  );
  if (!Number.isInteger(buckets) || buckets < 1) throw new Error("--buckets must be a positive integer.");
  const store = await startLocalStore("minio");
  // Only probes use the client endpoint.
  const clientProxy = await startFaultProxy(store.endpoint);
  let probes = 0;
  clientProxy.actionFor = () => {
    probes += 1;
    return "pass";
  };
  let stack: Stack | undefined;
  try {
    stack = await Stack.create(
      { source: program(buckets) },
      {
        ...driverEnvironment(store),
        S3_DRIVER_CLIENT_ENDPOINT: clientProxy.endpoint,
        PULUMI_NODEJS_TRANSPILE_ONLY: "true",
      },
    );
    await stack.succeed(["up", "--yes", "--skip-preview"]);
    console.log(
      "| command | buckets and accesses | identity RPCs | other RPCs | probes | seconds |\n|---|--:|--:|--:|--:|--:|",
    );
    for (const command of [["preview"], ["refresh", "--yes", "--skip-preview"]]) {
      probes = 0;
      const start = performance.now();
      const output = await stack.succeed([...command, "--expect-no-changes", "--diff"], {
        PULUMI_COSI_TRACE: "1",
      });
      const seconds = ((performance.now() - start) / 1000).toFixed(1);
      const rpcs = output.match(/\brpc \/\S+/g) ?? [];
      const identity = rpcs.filter((rpc) => rpc.endsWith("DriverGetInfo")).length;
      console.log(
        `| ${[command[0], buckets, identity, rpcs.length - identity, probes, seconds].join(" | ")} |`,
      );
    }
    console.log(`\n${await toolBuilds()}`);
  } finally {
    await stack?.remove();
    await clientProxy.stop();
    await store.stop();
  }
}

main().catch((error: unknown) => {
  console.error(error instanceof Error ? error.message : error);
  process.exitCode = 1;
});
