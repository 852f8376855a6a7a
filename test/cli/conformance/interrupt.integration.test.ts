import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { runCommandLine } from "../../../cli/commands";
import { runConformance } from "../../../cli/conformance/run";
import { paths } from "../../support/cosi-v1alpha1";
import { CompiledProgram } from "./support/compiled-program";
import { options } from "./support/options";
import { TestedDriver } from "./support/tested-driver";

const cli = resolve(__dirname, "../../../dist/cli/main.js");

async function until(isSo: () => boolean): Promise<void> {
  const end = Date.now() + 100_000;
  while (!isSo()) {
    assert.ok(Date.now() < end, "it did not come about");
    await sleep(50);
  }
}

function isAlive(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}

describe("an interrupted conformance run", function () {
  this.timeout(120_000);
  let folder: string;

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "conformance-interrupt-"));
  });

  afterEach(() => {
    rmSync(folder, { recursive: true, force: true });
  });

  it("starts cleanup immediately during the GRPC-106 pause [GRPC-130]", async () => {
    const program = new CompiledProgram();
    const interrupt = new AbortController();
    let since = 0;
    try {
      const report = await runConformance(
        options({ command: [process.execPath, program.file], timeoutSeconds: 60, idleSeconds: 3_600 }),
        {
          signal: interrupt.signal,
          onCheck: (id) => {
            if (id !== "GRPC-106") return;
            setTimeout(() => {
              since = Date.now();
              interrupt.abort();
            }, 500);
          },
        },
      );
      assert.equal(report.incomplete, "the run was interrupted");
      assert.ok(Date.now() - since < 20_000, `it took ${Date.now() - since} ms`);
      assert.deepEqual(report.leftovers, []);
    } finally {
      program.remove();
    }
  });

  const silent = ["--command", process.execPath, "-e", "setInterval(() => undefined, 1000)"];
  for (const [what, target] of [
    ["a driver that it has started does not serve yet", silent],
    ["nobody serves at the endpoint yet", ["--endpoint", "unix:///nonexistent/driver.sock"]],
  ] as const) {
    it(`exits 130 and reports that nothing was created, while ${what} [GRPC-130]`, async () => {
      const interrupt = new AbortController();
      let output = "";
      setTimeout(() => {
        interrupt.abort();
      }, 300);
      const since = Date.now();
      const code = await runCommandLine(["conformance", "--timeout", "60", ...target], {
        out: (more) => (output += more),
        err: (more) => (output += more),
        input: undefined,
        interactive: false,
        environment: {},
        interrupt: interrupt.signal,
      });
      assert.equal(code, 130);
      assert.equal(
        output,
        "pulumi-cosi conformance: Interrupted before connecting to the driver. Nothing was created.\n",
      );
      assert.ok(Date.now() - since < 20_000);
    });
  }

  it("lists the remaining resources if it exits before cleanup completes [GRPC-130]", async () => {
    let isInterrupted = false;
    const tested = await TestedDriver.start([], (path) =>
      path === paths.delete && isInterrupted ? "silence" : undefined,
    );
    const args = [cli, "conformance", "--endpoint", tested.endpoint, "--timeout", "30"];
    const run = spawn(process.execPath, args, { stdio: ["ignore", "pipe", "pipe"] });
    try {
      const output = Promise.all([text(run.stderr), text(run.stdout)]);
      await until(() => tested.driver.state.buckets.size > 0);
      isInterrupted = true;
      run.kill("SIGINT");
      await sleep(500);
      run.kill("SIGINT");
      const [code] = (await once(run, "close")) as [number | null];
      const [err] = await output;
      assert.equal(code, 130);
      assert.match(err, /Cleaning up\. Press Ctrl-C again/);
      const there = [...tested.driver.state.buckets.keys()];
      assert.ok(there.length > 0);
      for (const name of there) {
        assert.match(
          err,
          new RegExp(`^NOT REMOVED[^]*\n {2}bucket ${name}, created with the name ${name}$`, "m"),
        );
      }
    } finally {
      run.kill("SIGKILL");
      await tested.stop();
    }
  });

  it("leaves no driver or folder behind, even if it is killed [GRPC-130]", async () => {
    const file = join(folder, "pid");
    const script = `require("node:fs").writeFileSync(${JSON.stringify(file)}, process.pid + " " + process.env.TMPDIR); setInterval(() => undefined, 1000)`;
    const args = [cli, "conformance", "--timeout", "60", "--command", process.execPath, "-e", script];
    const run = spawn(process.execPath, args, { stdio: "ignore" });
    const closed = once(run, "close");
    await until(() => existsSync(file) && readFileSync(file, "utf8") !== "");
    const [pid = "", temporary = ""] = readFileSync(file, "utf8").split(" ");
    assert.ok(isAlive(Number(pid)) && existsSync(temporary));
    run.kill("SIGKILL");
    await closed;
    await until(() => !isAlive(Number(pid)) && !existsSync(join(temporary, "..")));
  });
});
