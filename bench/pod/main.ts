/** `npm run bench:pod [-- --claims N --repeats N]`: compares `pulumi up` through an exec stream and a local socket. */
import assert from "node:assert/strict";
import { parseArgs } from "node:util";
import { Cluster } from "../../test/support/end-to-end/cluster";
import { FakeKubelet } from "../../test/support/fake-kubelet";
import { measure } from "../measure/command";
import { precompiledStack, withoutCheckpoints } from "../measure/stack";
import { DriverProcess } from "../parts/driver-process";
import { sourceOf } from "../programs";
import { median } from "../report/median";

const MAX_RATIO = 1.2;
const namespace = "bench";

/** Each sample gets a new cluster and driver, so that none inherits objects or warm caches. */
async function secondsForUp(transport: "socket" | "pod", claims: number): Promise<number> {
  const cleanups: (() => Promise<void>)[] = [];
  try {
    const cluster = await Cluster.start({ controllerManager: false });
    cleanups.push(() => cluster.stop());
    const driver = await DriverProcess.start();
    cleanups.push(driver.stop);
    const kubelet = await FakeKubelet.start(cluster.client);
    cleanups.push(() => kubelet.stop());
    await cluster.installDefinitions();
    await cluster.createNamespace(namespace);
    await kubelet.addPod({ namespace, name: "driver", socket: driver.endpoint.replace("unix://", "") });

    const args =
      transport === "pod" ? { pod: { namespace, selector: "app=driver" } } : { endpoint: driver.endpoint };
    const source = sourceOf("claims").replace(
      'Driver("driver", {})',
      `Driver("driver", ${JSON.stringify(args)})`,
    );
    const stack = await precompiledStack(source, {
      ...cluster.variables,
      ...withoutCheckpoints,
      BENCH_SIZE: String(claims),
    });
    cleanups.push(() => stack.remove());
    const { wallSeconds } = await measure(stack, ["up", "--yes", "--skip-preview"]);
    assert.equal(kubelet.execs.length, transport === "pod" ? 1 : 0, "unexpected number of exec streams");
    return wallSeconds;
  } finally {
    for (const cleanup of cleanups.reverse()) await cleanup();
  }
}

async function main(): Promise<void> {
  const { values } = parseArgs({
    options: { claims: { type: "string", default: "100" }, repeats: { type: "string", default: "1" } },
  });
  for (const [flag, value] of Object.entries(values)) {
    if (!/^[1-9]\d*$/.test(value)) throw new Error(`--${flag} must be a positive integer.`);
  }
  const samples = { socket: [] as number[], pod: [] as number[] };
  for (let round = 0; round < Number(values.repeats); round++) {
    for (const transport of ["socket", "pod"] as const) {
      samples[transport].push(await secondsForUp(transport, Number(values.claims)));
    }
  }
  const [socket, pod] = [median(samples.socket), median(samples.pod)];
  console.log(`| claims | local socket | exec stream | ratio (≤ ${MAX_RATIO}) |\n|---|---|---|---|`);
  console.log(
    `| ${values.claims} | ${socket.toFixed(1)} s | ${pod.toFixed(1)} s | ${(pod / socket).toFixed(2)} |`,
  );
}

main().catch((error: unknown) => {
  console.error(error instanceof Error ? error.message : error);
  process.exitCode = 1;
});
