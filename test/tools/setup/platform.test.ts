import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { writeFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { promisify } from "node:util";

import { requireUnix } from "../../../tools/setup/platform.mjs";
import { temporaryFolder } from "../fixtures/temporary-folder";

describe("supported operating systems", () => {
  const folder = temporaryFolder();

  it("are Linux and macOS", () => {
    for (const platform of ["linux", "darwin"]) requireUnix(platform);
  });

  it("are listed on Windows before setup starts, with a pointer to WSL 2", async () => {
    const windows = join(folder(), "windows.cjs");
    await writeFile(windows, 'Object.defineProperty(process, "platform", { value: "win32" });\n');
    const script = resolve("tools", "setup", "run.mjs");
    const run = promisify(execFile)(process.execPath, ["-r", windows, script, "demo"], { cwd: folder() });
    await assert.rejects(run, (error) => {
      assert.ok(error instanceof Error && "stderr" in error && "stdout" in error && "code" in error);
      assert.match(String(error.stderr), /This runs on Linux and macOS, not on Windows itself/);
      assert.match(String(error.stderr), /Use WSL 2/);
      assert.equal(error.stdout, "");
      assert.equal(error.code, 1);
      return true;
    });
  });
});

describe("a Node.js that reports a version before 26", () => {
  const folder = temporaryFolder();

  for (const script of [["run.mjs", "demo"], ["prepare.mjs"]]) {
    it(`stops ${script.join(" ")} before any set-up`, async () => {
      const old = join(folder(), "old.cjs");
      await writeFile(old, 'Object.defineProperty(process.versions, "node", { value: "24.21.0" });\n');
      const [file = "", ...args] = script;
      const run = promisify(execFile)(
        process.execPath,
        ["-r", old, resolve("tools", "setup", file), ...args],
        { env: {} },
      );
      await assert.rejects(run, {
        code: 1,
        stdout: "",
        stderr: /Node\.js 24\.21\.0 is too old\. Install Node\.js 26 or later/,
      });
    });
  }
});
