/**
 * `npm run bench:pod [-- --case exec|service --claims N --buckets N --repeats N]`: compares `pulumi up` through the API
 * server with a direct connection, for a driver in a Pod and for a store behind a Service.
 */
import assert from "node:assert/strict";
import { parseArgs } from "node:util";
import { serviceKind } from "../../provider/driver/service/endpoints";
import { Cluster } from "../../test/support/kubernetes/cluster";
import { FakeKubelet } from "../../test/support/fake-kubelet";
import { startLocalStore } from "../../tools/local/store";
import { measure } from "../measure/command";
import { precompiledStack, withoutCheckpoints } from "../measure/stack";
import { DriverProcess } from "../parts/driver-process";
import { sourceOf, type ProgramName } from "../programs";
import { median } from "../report/median";

const namespace = "bench";

type Route = "direct" | "indirect";

interface Sample {
  readonly cluster: Cluster;
  readonly kubelet: FakeKubelet;
  readonly cleanups: (() => Promise<void>)[];
}

interface Case {
  readonly program: ProgramName;
  readonly sizeFlag: "claims" | "buckets";
  readonly columns: string;
  readonly maxRatio: number;
  /** Starts the servers, and returns the Driver's arguments for each route. */
  start(sample: Sample): Promise<Record<Route, object>>;
}

const cases: Readonly<Record<string, Case>> = {
  exec: {
    program: "claims",
    sizeFlag: "claims",
    columns: "claims | local socket | exec stream",
    maxRatio: 1.2,
    async start({ cluster, kubelet, cleanups }) {
      const { endpoint, stop } = await DriverProcess.start();
      cleanups.push(stop);
      await cluster.installDefinitions();
      await kubelet.addPod({ namespace, name: "driver", socket: endpoint.replace("unix://", "") });
      return { direct: { endpoint }, indirect: { pod: { namespace, selector: "app=driver" } } };
    },
  },
  service: {
    program: "app-buckets",
    sizeFlag: "buckets",
    columns: "AppBuckets | direct address | s3.service",
    maxRatio: 1.3,
    async start({ cluster, kubelet, cleanups }) {
      const { endpoint, accessKeyId, secretAccessKey, stop } = await startLocalStore("minio");
      cleanups.push(stop);
      const [metadata, labels, port] = [{ namespace, name: "minio" }, { app: "minio" }, 9000];
      await cluster.client.create(serviceKind, { metadata, spec: { selector: labels, ports: [{ port }] } });
      await kubelet.addPod({ ...metadata, labels, ports: { [port]: Number(new URL(endpoint).port) } });
      return {
        direct: { s3: { endpoint, accessKeyId, secretAccessKey } },
        indirect: { s3: { service: { ...metadata, port }, accessKeyId, secretAccessKey } },
      };
    },
  },
};

/** Each sample gets new servers, so that none inherits objects or warm caches. */
async function secondsForUp(measured: Case, route: Route, size: string): Promise<number> {
  const cleanups: Sample["cleanups"] = [];
  try {
    const cluster = await Cluster.start({ controllerManager: false });
    cleanups.push(() => cluster.stop());
    const kubelet = await FakeKubelet.start(cluster.client);
    cleanups.push(() => kubelet.stop());
    await cluster.createNamespace(namespace);

    const args = (await measured.start({ cluster, kubelet, cleanups }))[route];
    const source = sourceOf(measured.program).replace(
      'Driver("driver", {})',
      `Driver("driver", ${JSON.stringify(args)})`,
    );
    const stack = await precompiledStack(source, {
      ...cluster.variables,
      ...withoutCheckpoints,
      BENCH_SIZE: size,
    });
    cleanups.push(() => stack.remove());
    const { wallSeconds } = await measure(stack, ["up", "--yes", "--skip-preview"]);
    const { execs, forwards } = kubelet;
    assert.equal(execs.length + forwards.length > 0, route === "indirect", "the update took the wrong route");
    assert.ok(execs.length <= 1, "unexpected number of exec streams");
    return wallSeconds;
  } finally {
    for (const cleanup of cleanups.reverse()) await cleanup();
  }
}

async function main(): Promise<void> {
  const { case: only, ...counts } = parseArgs({
    options: {
      case: { type: "string" },
      claims: { type: "string", default: "100" },
      buckets: { type: "string", default: "50" },
      repeats: { type: "string", default: "1" },
    },
  }).values;
  for (const [flag, value] of Object.entries(counts)) {
    if (!/^[1-9]\d*$/.test(value)) throw new Error(`--${flag} must be a positive integer.`);
  }
  const selected = Object.entries(cases).filter(([name]) => name === (only ?? name));
  if (selected.length === 0) throw new Error(`--case must be ${Object.keys(cases).join(" or ")}.`);
  for (const [, measured] of selected) {
    const size = counts[measured.sizeFlag];
    const samples: Record<Route, number[]> = { direct: [], indirect: [] };
    for (let round = 0; round < Number(counts.repeats); round++) {
      for (const route of ["direct", "indirect"] as const)
        samples[route].push(await secondsForUp(measured, route, size));
    }
    const [direct, indirect] = [median(samples.direct), median(samples.indirect)];
    console.log(`| ${measured.columns} | ratio (≤ ${measured.maxRatio}) |\n|---|---|---|---|`);
    console.log(
      `| ${size} | ${direct.toFixed(1)} s | ${indirect.toFixed(1)} s | ${(indirect / direct).toFixed(2)} |\n`,
    );
  }
}

main().catch((error: unknown) => {
  console.error(error instanceof Error ? error.message : error);
  process.exitCode = 1;
});
