import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { typescriptLoader } from "../../../tools/setup/typescript-loader";

const meter = join(__dirname, "../../../tools/setup/cpu-meter.ts");
const work = "while (process.cpuUsage().user + process.cpuUsage().system < 400_000);";

/** The seconds that the meter counts for other processes, once `action` has called `done`. */
async function secondsOf(action: string): Promise<number> {
  const script = `
    const { spawn } = require("node:child_process");
    const meter = new (require(${JSON.stringify(meter)}).CpuMeter)();
    const others = () => meter.seconds() - (process.cpuUsage().user + process.cpuUsage().system) / 1e6;
    const before = others();
    const done = () => console.log(others() - before);
    ${action}`;
  const { stdout } = await promisify(execFile)(process.execPath, ["-r", typescriptLoader, "-e", script]);
  return Number(stdout);
}

describe("the CPU meter", () => {
  it("counts a child once, although both the kernel and the samples have it", async () => {
    const seconds = await secondsOf(`spawn(process.execPath, ["-e", "${work}"]).on("close", done);`);
    assert.ok(seconds > 0.3 && seconds < 0.6, String(seconds));
  });

  it("counts a process that outlives its parent", async () => {
    const orphan = `${work} console.log(); setTimeout(() => {}, 1000);`;
    const seconds = await secondsOf(`
      const shell = spawn("sh", ["-c", '"$0" -e "$1" & read line', process.execPath, "${orphan}"]);
      shell.stdout.once("data", () => { meter.seconds(); shell.stdin.end(); });
      shell.on("close", done);`);
    assert.ok(seconds > 0.3 && seconds < 0.6, String(seconds));
  });
});
