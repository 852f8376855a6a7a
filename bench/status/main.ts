/** Measures `pulumi-cosi status` beside `pulumi refresh`, on MinIO. The arguments are growing numbers of AppBuckets. */
import { execFile } from "node:child_process";
import * as path from "node:path";
import { promisify } from "node:util";
import { errorText } from "../../provider/util/error-text";
import { startFaultProxy } from "../../test/drivers/s3/support/fault-proxy";
import { Cluster } from "../../test/support/kubernetes/cluster";
import { startLocalStore } from "../../tools/local/store";
import { requestsBetween, requestsSoFar } from "../measure/api-requests";
import { precompiledStack, withoutCheckpoints } from "../measure/stack";
import { ApiReader } from "../parts/api-reader";
import { toolBuilds } from "../report/tool-builds";

const cli = path.join(__dirname, "..", "..", "dist", "cli", "main.js");

const program = (endpoint: string) => `
import * as cosi from "pulumi-cosi";
const driver = new cosi.Driver("store", { s3: { endpoint: "${endpoint}", credentialsFromEnv: "STORE" } });
for (let index = 1; index <= Number(process.env["BENCH_SIZE"]); index++) {
  new cosi.AppBucket("app-" + index, { namespace: "bench", driver, rotation: { everyDays: 90 } });
}`;

async function main(args: readonly string[], stops: (() => Promise<void>)[]): Promise<void> {
  if (!args.every((arg) => /^[1-9]\d*$/.test(arg)))
    throw new Error("Usage: npm run bench:status -- [AppBuckets ...]");
  const store = await startLocalStore("minio");
  stops.unshift(() => store.stop());
  const proxy = await startFaultProxy(store.endpoint);
  stops.unshift(() => proxy.stop());
  let storeRequests = 0;
  proxy.actionFor = () => {
    storeRequests++;
    return "pass";
  };
  const cluster = await Cluster.start({ controllerManager: false });
  stops.unshift(() => cluster.stop());
  await cluster.createNamespace("bench");
  const api = new ApiReader(cluster.plane.kubeconfig);
  const stack = await precompiledStack(program(proxy.endpoint), {
    ...cluster.variables,
    ...withoutCheckpoints,
    STORE_ACCESS_KEY_ID: store.accessKeyId,
    STORE_SECRET_ACCESS_KEY: store.secretAccessKey,
  });
  stops.unshift(() => stack.remove());
  const { env, pulumi } = stack.environment;
  const PATH = [path.dirname(pulumi), env["PATH"]].join(path.delimiter);
  const commands = {
    status: () =>
      promisify(execFile)(process.execPath, [cli, "status"], {
        cwd: stack.folder,
        env: { ...env, ...stack.variables, PATH },
      }),
    refresh: () => stack.succeed(["refresh", "--yes", "--skip-preview", "--expect-no-changes"]),
  };

  console.log("| AppBuckets | command | seconds | store requests | API requests |\n|--:|---|--:|--:|--:|");
  for (const size of args.length === 0 ? ["10", "100"] : args) {
    await stack.up({ BENCH_SIZE: size });
    for (const [name, run] of Object.entries(commands)) {
      const before = await requestsSoFar(api);
      storeRequests = 0;
      const start = performance.now();
      await run();
      const seconds = ((performance.now() - start) / 1000).toFixed(1);
      const requests = Object.values(requestsBetween(before, await requestsSoFar(api))).reduce(
        (a, b) => a + b,
      );
      console.log(`| ${[size, name, seconds, storeRequests, requests].join(" | ")} |`);
    }
  }
  console.log(`\n${await toolBuilds()}`);
}

const stops: (() => Promise<void>)[] = [];
void main(process.argv.slice(2), stops)
  .catch((error: unknown) => {
    console.error(errorText(error));
    process.exitCode = 1;
  })
  .then(async () => {
    for (const stop of stops) await stop();
  });
