import assert from "node:assert/strict";
import childProcess from "node:child_process";
import { PassThrough } from "node:stream";
import { setImmediate as turn } from "node:timers/promises";
import { mock } from "node:test";
import type { SupervisorEvent } from "../../../../provider/driver/process/supervisor";
import { readEvents } from "../../../../provider/driver/process/supervisor-events";
import { assertCode } from "../../../support/errors";
import { eventually } from "../../../support/stub-driver";
import { ctx } from "../../../support/run";

describe("supervisor events", () => {
  afterEach(() => {
    mock.restoreAll();
  });

  /** Reads these lines and any that follow. */
  async function read(lines: readonly string[], end: (input: PassThrough) => void = () => undefined) {
    const input = new PassThrough();
    const events: SupervisorEvent[] = [];
    const failures: string[] = [];
    readEvents(
      input,
      (event) => {
        if (event.event === "failed") throw new Error(event.reason);
        events.push(event);
      },
      (error) => failures.push(String(error)),
    );
    for (const line of lines) input.write(`${line}\n`);
    end(input);
    for (let n = 0; n < 10; n += 1) await turn();
    return { events, failures };
  }

  it("are read line by line, skipping other lines", async () => {
    const lines = { event: "lines", lastLines: ["a"] };
    const { events, failures } = await read([JSON.stringify(lines), "null", '{"event":"star', ""]);
    assert.deepEqual([events, failures], [[lines], []]);
  });

  it("continue after a handler throws, without crashing the host", async () => {
    const fault = { event: "failed", reason: "a fault in here" };
    const lines = { event: "lines", lastLines: ["a"] };
    const { events, failures } = await read([JSON.stringify(fault), JSON.stringify(lines)]);
    assert.deepEqual([events, failures], [[lines], ["Error: a fault in here"]]);
  });

  it("do not crash the host on a pipe error", async () => {
    const { failures } = await read([], (input) => input.destroy(new Error("the pipe is broken")));
    assert.ok(failures.length > 0);
    for (const failure of failures) assert.equal(failure, "Error: the pipe is broken");
  });

  for (const [what, script, reason] of [
    [
      "an endpoint that is none",
      'console.log(JSON.stringify({ event: "started", endpoint: "unix://tmp/d.sock", pid: 99999999, folder: "tmp" }))',
      /"unix:\/\/tmp\/d\.sock" .*no absolute path/,
    ],
    [
      "an end without its last lines",
      'console.log(JSON.stringify({ event: "exited", how: "x" }))',
      /iterable/,
    ],
  ] as const) {
    it(`fail the driver's start and stop the supervisor on ${what} [GRPC-107] [GRPC-109]`, async () => {
      const { spawn } = childProcess;
      const ended: (number | null)[] = [];
      mock.method(childProcess, "spawn", () => {
        // Like a supervisor, it exits when its input closes.
        const supervisor = spawn(process.execPath, ["-e", `${script}; process.stdin.resume()`], {
          stdio: ["pipe", "pipe", "ignore"],
        });
        return supervisor.on("exit", (code) => ended.push(code));
      });
      await assert.rejects(
        ctx.connections.processes.start(["driver-with-such-a-supervisor", what]),
        (error: Error) => {
          assertCode(error.message, "DriverStartFailed", '"driver-with-such-a-supervisor"', "not be started");
          assert.match(error.message, reason);
          return true;
        },
      );
      await eventually("the supervisor has ended", () => ended.length > 0);
      assert.deepEqual(ended, [0]);
    });
  }
});
