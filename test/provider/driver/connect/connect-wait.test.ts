import assert from "node:assert/strict";
import { mock } from "node:test";
import { ConnectWait } from "../../../../provider/driver/connect/connect-wait";
import { ctx } from "../../../support/run";

describe("the wait for a driver", () => {
  afterEach(() => {
    mock.timers.reset();
  });

  it("polls within 250 ms without busy-waiting [GRPC-087] [DEP-069]", async () => {
    mock.timers.enable({ apis: ["setTimeout", "Date"] });
    let looks = 0;
    const next = new ConnectWait(ctx.log, 30).pause("driver socket").then(() => (looks += 1));
    mock.timers.tick(1);
    await new Promise(setImmediate);
    assert.equal(looks, 0);
    mock.timers.tick(249);
    await new Promise(setImmediate);
    assert.equal(looks, 1);
    await next;
  });

  it("is limited to 5 s in a cancelled run", () => {
    mock.timers.enable({ apis: ["Date"] });
    const run = new AbortController();
    const wait = new ConnectWait(ctx.log, 30, run.signal);
    mock.timers.tick(4_000);
    assert.equal(wait.left, 26_000);
    run.abort();
    assert.equal(wait.left, 1_000);
  });
});
