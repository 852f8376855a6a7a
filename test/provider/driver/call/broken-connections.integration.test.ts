import assert from "node:assert/strict";
import type { ConnectionSettings } from "../../../../provider/driver/settings";
import { driverName } from "../../../support/cosi-v1alpha1";
import { DriverFixture, warningsOf } from "../../../support/driver-fixture";
import { assertSucceeded, type RunResult, type ProgramStack } from "../../../support/program-stack";
import { goaway, SocketProxy } from "../../../support/faults/socket-proxy";
import { quickSettings } from "../../../support/settings";
import type { Rpc } from "../../../support/models/objectstorage/storing-driver";
import { useFakeClock } from "../../../support/fake-clock";

const rpcs: readonly Rpc[] = ["create", "grant", "revoke", "delete"];

const rpcNames: Readonly<Record<Rpc, string>> = {
  create: "DriverCreateBucket",
  grant: "DriverGrantBucketAccess",
  revoke: "DriverRevokeBucketAccess",
  delete: "DriverDeleteBucket",
};

const cuts = {
  "before the first byte": () => 0,
  "after the first frame header": () => 9,
  "in the middle": (length: number) => Math.round(length / 2),
  "before the last byte": (length: number) => length - 1,
};

const leak = /^warning: access \S+: .*credentials may exist at driver fake\.example\.com$/;

describe("a connection that breaks", function () {
  this.timeout(120_000);
  let fixture: DriverFixture;
  let network: SocketProxy;

  beforeEach(async () => {
    fixture = await DriverFixture.start();
    network = await new SocketProxy(fixture.driver.fake.socket).start();
  });

  afterEach(async () => {
    await fixture.stop();
    await network.stop();
  });

  const settings = (changes: Partial<ConnectionSettings> = {}): ConnectionSettings => ({
    ...quickSettings(network.endpoint),
    ...changes,
  });

  /** Runs the command that sends the RPC. The test controls the time between effect and response. */
  async function during(
    stack: ProgramStack,
    rpc: Rpc,
    onRequest: (earlier: number) => void,
    when: "received" | "done" = "done",
  ): Promise<RunResult> {
    const removes = rpc === "delete" || rpc === "revoke";
    if (removes && stack.state().size === 0) assertSucceeded(await stack.up());
    let earlier = 0;
    const off = fixture.driver.on(when, (call) => {
      if (call.rpc === rpc) onRequest(earlier++);
      return Promise.resolve(undefined);
    });
    try {
      fixture.driver.forget();
      return await (removes ? stack.destroy() : stack.up());
    } finally {
      off();
      network.restore();
    }
  }

  /** How often the RPC was sent in the last run. */
  const sent = (rpc: Rpc): number => fixture.driver.rpcs().filter((known) => known === rpc).length;

  async function assertLeavesNothing(stack: ProgramStack): Promise<void> {
    assertSucceeded(await stack.up());
    assert.deepEqual(fixture.counts(), { buckets: 1, keys: 1 });
    assert.deepEqual(fixture.driver.liveKeys(), [stack.outputs("access")["accessKeyId"]]);
    assertSucceeded(await stack.destroy());
    assert.deepEqual(fixture.counts(), { buckets: 0, keys: 0 });
    assert.equal(stack.state().size, 0);
  }

  for (const rpc of rpcs) {
    it(`at any byte of the response to ${rpcNames[rpc]} causes a retry [GRPC-088]`, async () => {
      for (const [where, forward] of Object.entries(cuts)) {
        const stack = await fixture.stack(settings());
        const result = await during(stack, rpc, (earlier) => {
          if (earlier === 0) network.failNextResponse({ forward, fault: "cut" });
        });
        assertSucceeded(result, `cut ${where}`);
        assert.equal(sent(rpc), 2, `cut ${where}`);
        assertLeakWarning(result, rpc);
        await assertLeavesNothing(stack);
      }
    });

    it(`by stalling on ${rpcNames[rpc]} is replaced after the deadline [GRPC-078]`, async () => {
      useFakeClock();
      const stack = await fixture.stack(settings({ callTimeoutSeconds: 0.5 }));
      const result = await during(stack, rpc, (earlier) => {
        if (earlier === 0) network.failNextResponse({ forward: () => 5, fault: "stall" });
      });
      assertSucceeded(result);
      assert.ok(sent(rpc) > 1);
      assertLeakWarning(result, rpc);
      await assertLeavesNothing(stack);
    });

    for (const [what, fault] of [
      ["is cut", "cut"],
      ["stands still", "stall"],
    ] as const) {
      it(`so that every response to ${rpcNames[rpc]} ${what} fails the run without losing state [GRPC-053] [GRPC-054] [GRPC-055]`, async () => {
        useFakeClock();
        const brief = settings({ callTimeoutSeconds: 0.3, retryBudgetSeconds: 0.5 });
        for (const second of ["up", "destroy"] as const) {
          const stack = await fixture.stack(brief);
          const result = await during(stack, rpc, () => {
            network.failNextResponse({ forward: () => 5, fault });
          });
          assertText(result, stack, rpc);
          if (rpc === "create" || rpc === "grant") {
            const name = rpc === "create" ? "bucket" : "access";
            assert.equal(stack.state().get(name)?.hasInitErrors, true, "kept as failed");
            assert.deepEqual(fixture.counts(), { buckets: 1, keys: rpc === "grant" ? 1 : 0 });
            if (second === "destroy") assertSucceeded(await stack.destroy());
          } else {
            assert.deepEqual(fixture.counts(), { buckets: rpc === "delete" ? 0 : 1, keys: 0 });
            assertSucceeded(await stack.destroy());
          }
          if (second === "destroy") assert.deepEqual(fixture.counts(), { buckets: 0, keys: 0 });
          await assertLeavesNothing(stack);
        }
      });
    }

    it(`with a GOAWAY during ${rpcNames[rpc]} still delivers the response`, async () => {
      const stack = await fixture.stack(settings());
      const result = await during(stack, rpc, () => {
        network.inject(goaway(2 ** 31 - 1));
      });
      assertSucceeded(result);
      assert.deepEqual(warningsOf(result), []);
      assert.equal(sent(rpc), 1);
      await assertLeavesNothing(stack);
    });

    it(`with a GOAWAY that excludes ${rpcNames[rpc]} causes a retry`, async () => {
      const stack = await fixture.stack(settings());
      const result = await during(stack, rpc, (earlier) => {
        if (earlier === 0) network.inject(goaway(1));
      });
      assertSucceeded(result);
      assert.equal(sent(rpc), 2);
      assertLeakWarning(result, rpc);
      await assertLeavesNothing(stack);
    });
  }
});

/** GRPC-056. */
function assertLeakWarning(result: RunResult, rpc: Rpc): void {
  const warnings = warningsOf(result);
  assert.equal(warnings.length, rpc === "grant" ? 1 : 0, warnings.join("\n"));
  if (rpc === "grant") assert.match(warnings[0] ?? "", leak);
}

/** GRPC-062: the error message. */
function assertText({ message, stoppedAt }: RunResult, stack: ProgramStack, rpc: Rpc): void {
  const resource = rpc === "create" || rpc === "delete" ? "bucket" : "access";
  assert.equal(stoppedAt, resource);
  assert.match(
    message,
    new RegExp(
      `^\\[DriverCallFailed\\] .*\\n${rpcNames[rpc]}: (UNAVAILABLE|DEADLINE_EXCEEDED|INTERNAL|CANCELLED|UNKNOWN) `,
    ),
  );
  assert.ok(message.includes(`${resource} ${String(stack.outputs(resource)["name"])}`), message);
  assert.ok(message.includes(`driver ${driverName} at unix://`), message);
  assert.match(message, /\(\d+ attempts? in \d+\.\d s\)/);
  assert.match(message, /^.*\. Check /);
}
