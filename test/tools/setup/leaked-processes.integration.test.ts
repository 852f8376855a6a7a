import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { runVariable, stopLeakedProcesses } from "../../../tools/setup/leaked-processes";
import { startFixture } from "../fixtures/start-fixture";

describe("the processes that tests leave running", () => {
  const start = (run: string, seconds: string) =>
    spawn("sleep", [seconds], {
      env: { ...process.env, [runVariable]: run },
      detached: true,
      stdio: "ignore",
    });

  before(function () {
    if (process.platform !== "linux") this.skip();
  });

  it("are killed and named, except those of another run", async () => {
    const run = randomUUID();
    const [own, other] = [start(run, "60"), start(`${run}0`, "61")];
    const exits = Promise.all([once(own, "exit"), once(other, "exit")]);
    // spawn() can return before /proc shows the new environment.
    while (!readFileSync(`/proc/${own.pid}/environ`, "utf8").includes(run)) await sleep(10);
    const leaked = await stopLeakedProcesses(run, 0);
    other.kill("SIGTERM");
    assert.deepEqual(leaked, ["sleep 60"]);
    assert.deepEqual(await exits, [
      [null, "SIGKILL"],
      [null, "SIGTERM"],
    ]);
  });

  it("do not include one that exits by itself", async () => {
    const run = randomUUID();
    const exit = once(start(run, "0.3"), "exit");
    assert.deepEqual(await stopLeakedProcesses(run), []);
    assert.deepEqual(await exit, [0, null]);
  });

  it("are killed when the run is interrupted", async function () {
    this.timeout(120_000);
    const batch = startFixture("run-batch.ts", [require.resolve("../fixtures/leaking-test.ts")]);
    while ((await batch.nextLine()) !== "started");
    batch.process.kill("SIGTERM");
    // The detached process shares stdout, which closes only when it has exited.
    const { code, output } = await batch.ended;
    assert.equal(code, 143);
    assert.doesNotMatch(output.join("\n"), /survived/);
  });
});
