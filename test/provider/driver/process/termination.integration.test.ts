import assert from "node:assert/strict";
import * as fs from "node:fs";
import { terminationGraceMs } from "../../../../provider/util/process-group";
import { eventually, StubDriver } from "../../../support/stub-driver";
import { closeConnections, ctx } from "../../../support/run";

describe("a started driver at the end of its run", () => {
  let stub: StubDriver;

  beforeEach(() => {
    stub = new StubDriver();
  });

  afterEach(async () => {
    await closeConnections();
    stub.dispose();
  });

  /** Starts the driver and waits until it serves, so that its signal handler is installed. */
  async function start(more: Readonly<Record<string, string>> = {}): Promise<void> {
    const driver = await ctx.connections.processes.start(stub.command, stub.environment(more));
    await eventually("it serves", () => fs.existsSync(driver.endpoint.path));
  }

  it("is stopped gracefully, so that it can finish its work [GRPC-107] [DEP-078]", async () => {
    await start();
    await closeConnections();
    assert.deepEqual(stub.terminated(), [stub.start.pid]);
  });

  it("is stopped gracefully even if its supervisor was killed [GRPC-107] [DEP-078]", async () => {
    await start();
    process.kill(stub.start.parent, "SIGKILL");
    await eventually("nothing of it is left", () => !stub.remains());
    assert.deepEqual(stub.terminated(), [stub.start.pid]);
  });

  for (const isSupervised of [true, false]) {
    const who = isSupervised ? "by its supervisor" : "by the host, where its supervisor was killed";
    it(`is killed after a 5 s grace period, ${who} [GRPC-107] [DEP-078]`, async () => {
      assert.equal(terminationGraceMs, 5_000);
      await start({ STUB_STUBBORN: "1" });
      const asked = Date.now();
      if (!isSupervised) process.kill(stub.start.parent, "SIGKILL");
      await closeConnections();
      const milliseconds = Date.now() - asked;
      assert.ok(milliseconds >= 4_500, `it was killed after ${milliseconds} ms`);
      assert.deepEqual(stub.terminated(), [stub.start.pid]);
      await eventually("nothing of it is left", () => !stub.remains());
    });
  }
});
