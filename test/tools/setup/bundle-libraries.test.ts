import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { bundleLibraries } from "../../../tools/setup/bundle-libraries";

describe("the bundle of small libraries", () => {
  let folder: string;

  before(async () => {
    folder = fs.mkdtempSync(path.join(os.tmpdir(), "bundle-"));
    await bundleLibraries(path.join(__dirname, "..", "..", ".."), folder);
  });

  after(() => {
    fs.rmSync(folder, { recursive: true });
  });

  it("loads without node_modules where Node.js cannot require an ES module", () => {
    const program = `process.stdout.write(require("./index.js").shellWord("a b"))`;
    const flags = ["--no-experimental-require-module", "--eval", program];
    assert.equal(execFileSync(process.execPath, flags, { cwd: folder, encoding: "utf8" }), "'a b'");
  });

  it("includes the licences of the libraries and of their dependencies", () => {
    const licences = fs.readFileSync(path.join(folder, "LICENSES.txt"), "utf8");
    const names = [
      "@exodus/bytes",
      "fastest-levenshtein",
      "p-limit",
      "p-retry",
      "p-timeout",
      "shlex",
      "yocto-queue",
    ];
    for (const name of names) assert.match(licences, new RegExp(`^${name} [\\d.]+ \\(MIT\\)\n\n.*\\S`, "m"));
  });
});
