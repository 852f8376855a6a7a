import assert from "node:assert/strict";
import { requestsBetween, requestsSoFar } from "../../../bench/measure/api-requests";
import { measureScenario } from "../../../bench/measure/scenario";
import { createStack } from "../../../bench/measure/stack";
import { runStep, type Parts } from "../../../bench/measure/step";
import { ApiReader } from "../../../bench/parts/api-reader";
import { DriverProcess } from "../../../bench/parts/driver-process";
import { Cluster } from "../../support/kubernetes/cluster";

/** Limits per bucket with its key and Secret. Only the benchmark measures time. */
const limits = [
  { program: "claims", resources: 11, stateBytes: 36_000, requests: 22, secretWrites: 2, dryRuns: 0 },
  // The Secret is read before the grant, so that no key in use is ended, then because the fake driver's endpoint is a
  // loopback address, and before the write, which may need a restart. One dry run for all reads the API server's clock.
  { program: "app-buckets", resources: 4, stateBytes: 16_000, requests: 4, secretWrites: 1, dryRuns: 1 },
] as const;

/** The size of a state without the SDK's stack traces, whose length depends on the path of the checkout. */
function sizeOf(state: string): number {
  const omit = (key: string, value: unknown) => (key === "stackTrace" ? undefined : value);
  return JSON.stringify(JSON.parse(state), omit).length;
}

describe("the cost of a bucket with its key and Secret", function () {
  this.timeout(600_000);
  let cluster: Cluster;
  let parts: Parts;

  before(async () => {
    cluster = await Cluster.start({ controllerManager: false });
    const { kubeconfig } = cluster.plane;
    parts = { kubeconfig, api: new ApiReader(kubeconfig), driver: await DriverProcess.start() };
    await cluster.installDefinitions();
    await cluster.createNamespace("bench");
  });

  after(async () => {
    await parts.driver.stop();
    await cluster.stop();
  });

  for (const { program, ...most } of limits) {
    it(`is at most ${most.resources} resources and ${most.stateBytes} bytes of state as ${program}`, async () => {
      const stack = await createStack(program, parts);
      try {
        await runStep(stack, parts, "up", { BENCH_SIZE: "1" });
        const before = await stack.state();
        const writesSoFar = () => requestsSoFar(parts.api, ["GET", "LIST", "WATCH"]);
        const formerWrites = await writesSoFar();
        await runStep(stack, parts, "up", { BENCH_SIZE: "2" });
        assert.equal(
          requestsBetween(formerWrites, await writesSoFar())["secrets"],
          most.secretWrites + most.dryRuns,
        );
        const { resources, text } = await stack.state();
        const added = resources.length - before.resources.length;
        assert.ok(added <= most.resources, `${added} resources`);
        const bytes = sizeOf(text) - sizeOf(before.text);
        assert.ok(bytes <= most.stateBytes, `${bytes} bytes`);
        for (const { inputs } of resources)
          assert.ok(JSON.stringify(inputs?.["__provider"] ?? "").length <= 1024);
        const { rpcs } = await runStep(stack, parts, "destroy", {});
        assert.deepEqual([rpcs["DriverRevokeBucketAccess"], rpcs["DriverDeleteBucket"]], [2, 2]);
      } finally {
        await stack.remove();
      }
    });
  }

  it("is one create, one grant and one identity call, with no call in a preview or in the baseline", async () => {
    const n = 3;
    const samples = await measureScenario(parts, "plain", n);
    assert.equal(samples.length, 8);
    for (const { program, command, rpcs, requests, byRole } of samples) {
      assert.ok(byRole["provider host"].peakMegabytes > 0);
      const most = limits.find((limit) => limit.program === program);
      if (command === "preview" || most === undefined) {
        assert.deepEqual(rpcs, {});
        continue;
      }
      assert.deepEqual(rpcs, { DriverGetInfo: 1, DriverCreateBucket: n, DriverGrantBucketAccess: n });
      const counts = ["secrets", "bucketclaims", "buckets", "bucketaccesses"].map(
        (kind) => requests[kind] ?? 0,
      );
      const written = program === "claims" ? counts : counts.slice(0, 1);
      assert.ok(Math.min(...written) >= n, JSON.stringify(requests));
      assert.ok(
        counts.reduce((sum, count) => sum + count) <= most.requests * n + most.dryRuns,
        JSON.stringify(requests),
      );
    }
  });
});
