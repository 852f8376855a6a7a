import assert from "node:assert/strict";
import fs from "node:fs";
import * as path from "node:path";
import { DriverControl } from "../../../cli/conformance/driver-control";
import { DriverWatch } from "../../../cli/conformance/driver-process";
import { signalGroup } from "../../../provider/util/process-group";

/** Spawns a child in the same process group, then exits. */
const leaver =
  "require('node:child_process').spawn(process.execPath, ['-e', 'setInterval(() => 0, 1000)'], { stdio: 'ignore' }).unref()";

describe("supervision of a driver started by a conformance run", function () {
  const methods = Object.getOwnPropertyDescriptors(DriverWatch.prototype);
  let told: string[];

  beforeEach(() => {
    told = [];
    DriverWatch.prototype.started = (pid) => told.push(`started ${pid}`);
    DriverWatch.prototype.ended = (pid) => told.push(`ended ${pid}`);
    DriverWatch.prototype.close = function (): void {
      told.push("close");
      methods.close.value?.call(this);
    };
  });

  afterEach(() => {
    Object.defineProperties(DriverWatch.prototype, methods);
  });

  it("stops watching an exited process group before the watchdog kills the remaining ones [GRPC-130]", async () => {
    const control = new DriverControl([process.execPath, "-e", leaver], 10_000, "COSI_ENDPOINT");
    const driver = control.spawn(undefined, {});
    const pid = driver.pid ?? 0;
    await driver.whenEnded;
    assert.equal(driver.isGone, false);
    assert.deepEqual(told, [`started ${pid}`]);
    await control.dispose();
    // The process ID stays in use if nothing reaps the zombie.
    const isGone = !signalGroup(pid, 0);
    assert.equal(driver.isGone, isGone);
    assert.deepEqual(told, [`started ${pid}`, ...(isGone ? [`ended ${pid}`] : []), "close"]);
  });

  it("shuts down with its watchdog even if a folder cannot be removed [GRPC-130]", async () => {
    const control = new DriverControl([process.execPath, "-e", ""], 10_000, "COSI_ENDPOINT");
    const listeners = process.listenerCount("exit");
    const { rmSync } = fs;
    fs.rmSync = () => {
      throw new Error("EBUSY: resource busy or locked");
    };
    try {
      // The synchronous exit handler also completes.
      process.listeners("exit").at(-1)?.call(process, 0);
      await control.dispose();
    } finally {
      fs.rmSync = rmSync;
      fs.rmSync(path.dirname(control.socketFolder), { recursive: true, force: true });
    }
    assert.deepEqual(told, ["close"]);
    assert.equal(process.listenerCount("exit"), listeners - 1);
  });
});
