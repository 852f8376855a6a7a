import assert from "node:assert/strict";

import { identityOf } from "../../../tools/setup/process-identity.mjs";
import { startFixture } from "../fixtures/start-fixture";

describe("shutdown on a signal", () => {
  const codes = { SIGINT: 130, SIGTERM: 143, SIGHUP: 129 } as const;
  for (const [signal, code] of Object.entries(codes)) {
    it(`stops children, closes resources in reverse order and exits with ${code} on ${signal}`, async () => {
      const run = startFixture("closing.ts", []);
      assert.equal(await run.nextLine(), "child ready");
      process.kill(run.process.pid ?? 0, signal);
      const end = await run.ended;
      assert.deepEqual(end.output, ["child ready", "second closed", `first closed on ${signal}`]);
      assert.equal(end.code, code);
    });
  }

  it("signals all children before it waits for one, and kills those that do not exit", async () => {
    const run = startFixture("stubborn-children.ts", []);
    assert.deepEqual([await run.nextLine(), await run.nextLine()], ["ready", "ready"]);
    run.process.kill("SIGTERM");
    const end = await run.ended;
    assert.deepEqual(end.output.slice(2), ["the other child was killed"]);
    assert.equal(end.code, 143);
  });

  it("ignores a second signal", async () => {
    const run = startFixture("closing.ts", []);
    await run.nextLine();
    run.process.kill("SIGTERM");
    assert.equal(await run.nextLine(), "second closed");
    run.process.kill("SIGINT");
    const end = await run.ended;
    assert.deepEqual(end.output.slice(1), ["second closed", "first closed on SIGTERM"]);
    assert.equal(end.code, 143);
  });

  it("optionally starts when the parent process exits", async () => {
    const parent = startFixture("parent.ts", []);
    const pid = Number(await parent.nextLine());
    assert.notEqual(identityOf(pid), undefined);
    parent.process.kill("SIGKILL");
    // The child shares stdout, which closes when both processes have exited.
    assert.deepEqual((await parent.ended).output, [String(pid), "closed"]);
  });
});
