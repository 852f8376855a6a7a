/** Measures `pulumi up` in controller mode against the stand-in controller. The arguments are numbers of claims. */
import { parseArgs } from "node:util";
import { errorText } from "../../provider/util/error-text";
import {
  startControllerEnvironment,
  type ControllerEnvironment,
} from "../../test/support/models/controller-mode/environment";
import { ApiProxy } from "../../test/support/faults/api-proxy";
import { measure as measureCommand } from "../measure/command";
import { SecretWatch } from "../measure/secret-watch";
import { precompiledStack, withoutCheckpoints } from "../measure/stack";
import { ApiReader } from "../parts/api-reader";
import { toolBuilds } from "../report/tool-builds";

const program = (namespace: string, claims: number) => `
import { BucketAccess, BucketClaim } from "pulumi-cosi/objectstorage";
const namespace = "${namespace}";
for (let i = 0; i < ${claims}; i++) {
  const name = "claim-" + i;
  const bucketClaim = new BucketClaim(name, { mode: "controller", namespace, bucketClassName: "gold", protocols: ["S3"] });
  new BucketAccess(name, { namespace, bucketClaim, bucketAccessClassName: "keys", credentialsSecretName: name });
}`;

async function measure(
  { cluster, store }: ControllerEnvironment,
  namespace: string,
  claims: number,
): Promise<string> {
  await cluster.createNamespace(namespace);
  // Only Pulumi's requests pass through the proxy. A watch counts as one request.
  const proxy = await ApiProxy.start(cluster.plane, store.folder);
  let reads = 0;
  proxy.atRead = () => {
    reads++;
  };
  const secrets = await SecretWatch.start(new ApiReader(cluster.plane.kubeconfig), namespace);
  const stack = await precompiledStack(program(namespace, claims), {
    KUBECONFIG: proxy.kubeconfig,
    ...withoutCheckpoints,
  });
  try {
    const { startedAt, cpuSeconds } = await measureCommand(stack, ["up", "--yes", "--skip-preview"]);
    const since = (time: number) => `${((Date.now() - time) / 1000).toFixed(2)} s`;
    const { count, lastAt } = secrets.usable;
    if (count !== claims) throw new Error(`Expected ${claims} Secrets, found ${count}.`);
    const requests = reads + proxy.writes.length;
    return `| ${claims} | ${since(startedAt)} | ${cpuSeconds.toFixed(1)} | ${since(lastAt)} | ${requests} | ${(requests / claims).toFixed(1)} |`;
  } finally {
    secrets.end();
    await stack.remove();
    await proxy.stop();
  }
}

async function main(): Promise<void> {
  const { values, positionals: args } = parseArgs({
    options: { v1alpha2: { type: "boolean", default: false } },
    allowPositionals: true,
  });
  if (!args.every((arg) => /^[1-9]\d*$/.test(arg)))
    throw new Error("Usage: npm run bench:controller -- [--v1alpha2] [claims ...]");
  const version = values.v1alpha2 ? "v1alpha2" : "v1alpha1";
  // On SeaweedFS, grants time out at about 100 accounts, and the stand-in does not retry.
  const env = await startControllerEnvironment({ storeName: "garage", version });
  try {
    console.log(
      "| claims | up | CPU seconds | last Secret to exit | API requests | per claim |\n|--:|--:|--:|--:|--:|--:|",
    );
    for (const [index, claims] of (args.length === 0 ? [1, 10, 100] : args.map(Number)).entries()) {
      console.log(await measure(env, `bench-${index}`, claims));
    }
    console.log(`\n${await toolBuilds()}`);
  } finally {
    await env.stop();
  }
}

main().then(
  () => process.exit(0),
  (error: unknown) => {
    console.error(errorText(error));
    process.exit(1);
  },
);
