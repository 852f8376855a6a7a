import assert from "node:assert/strict";
import { Cycle } from "../../bench/measure/cycle";
import { shapeOf, sizeOf } from "../../bench/measure/shape";
import { createStack, measurePair } from "../../bench/measure/size";
import { stateSize } from "../../bench/measure/state-size";
import { measure } from "../../bench/measure/command";
import { ApiReader } from "../../bench/parts/api-reader";
import { bareCalls } from "../../bench/parts/bare-calls";
import { DriverProcess } from "../../bench/parts/driver-process";
import type { Stack } from "../../tools/local/stack";
import { Cluster } from "../support/end-to-end/cluster";
import { quickProgram } from "../support/end-to-end/program";

/** Limits per claim with its access. Only the benchmark measures time. */
const most = { resources: 10, stateBytes: 36_000, providerBytes: 1024, requests: 22 };

describe("the cost of a claim with its access", function () {
  this.timeout(300_000);
  const namespace = "bench";
  let cluster: Cluster;
  let driver: DriverProcess;
  let stack: Stack;

  before(async () => {
    cluster = await Cluster.start({ controllerManager: false });
    driver = await DriverProcess.start();
    await cluster.installDefinitions();
    await cluster.createNamespace(namespace);
    stack = await createStack("claims", parts(), "ts-node");
  });

  after(async () => {
    await stack.remove();
    await driver.stop();
    await cluster.stop();
  });

  function parts() {
    const { kubeconfig } = cluster.plane;
    return { kubeconfig, api: new ApiReader(kubeconfig), driver, namespace };
  }

  const claims = (n: number) => ({ ...quickProgram, BENCH_CLAIMS: String(n) });

  it("is at most ten resources and 36 KB of state, with a one-line provider", async () => {
    await measure(stack, ["up", "--yes", "--skip-preview"], claims(1));
    const one = await stateSize(stack);
    await measure(stack, ["up", "--yes", "--skip-preview"], claims(2));
    const two = await stateSize(stack);
    const shape = shapeOf(one.resources, two.resources);
    assert.ok(sizeOf(shape) <= most.resources, JSON.stringify(shape));
    assert.ok(two.bytes - one.bytes <= most.stateBytes, `${two.bytes - one.bytes} bytes`);
    assert.ok(two.providerBytes <= most.providerBytes, `${two.providerBytes} bytes`);
    await measure(stack, ["destroy", "--yes", "--skip-preview"]);
  });

  it("is one create, one grant and one identity call, with no create or grant in a preview", async () => {
    const n = 3;
    const shape = { components: 2, dynamic: 5, customResources: 2, secrets: 1 };
    const samples = await measurePair(parts(), { n, variant: "precompiled" }, shape, [
      "up",
      "preview",
      "destroy",
    ]);
    const [up, preview, destroy] = samples.map(({ ours }) => ours);
    assert.ok(up && preview && destroy);
    assert.deepEqual(samples[0]?.baseline.rpcs, {});
    assert.deepEqual(up.rpcs, { DriverGetInfo: 1, DriverCreateBucket: n, DriverGrantBucketAccess: n });
    assert.deepEqual(preview.rpcs, {});
    assert.equal(destroy.rpcs["DriverRevokeBucketAccess"], n);
    assert.equal(destroy.rpcs["DriverDeleteBucket"], n);
    const requests = ["bucketclaims", "buckets", "bucketaccesses", "secrets"].map(
      (kind) => up.requests[kind],
    );
    assert.ok(
      requests.every((count = 0) => count >= n),
      JSON.stringify(up.requests),
    );
    const sum = requests.reduce<number>((total, count = 0) => total + count, 0);
    assert.ok(sum <= most.requests * n, JSON.stringify(up.requests));
    assert.ok(up.byRole["provider host"].peakMegabytes > 0);
  });

  it("is compared with a bare client whose calls the driver also counts", async () => {
    await driver.forget();
    const { upSeconds, destroySeconds } = await bareCalls(driver.endpoint, 5);
    assert.ok(upSeconds > 0 && destroySeconds > 0);
    assert.deepEqual((await driver.calls()).counts, {
      DriverCreateBucket: 5,
      DriverGrantBucketAccess: 5,
      DriverRevokeBucketAccess: 5,
      DriverDeleteBucket: 5,
    });
  });

  it("includes one retry for each call that fails once", async () => {
    const { rpcs } = await new Cycle(stack, parts(), claims(1), 0.5).run("up");
    const { DriverCreateBucket: creates = 0, DriverGrantBucketAccess: grants = 0 } = rpcs;
    assert.equal(creates + grants, 3);
  });
});
