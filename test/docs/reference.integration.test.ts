import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { promisify } from "node:util";

const root = path.join(__dirname, "..", "..");

/** Reads every file in a folder, keyed by relative path. */
function textsOf(folder: string): Map<string, string> {
  const files = fs.readdirSync(folder, { recursive: true, encoding: "utf8" }).sort();
  return new Map(
    files
      .filter((file) => file.endsWith(".md"))
      .map((file) => [file, fs.readFileSync(path.join(folder, file), "utf8")]),
  );
}

describe("the reference", () => {
  const generated = fs.mkdtempSync(path.join(os.tmpdir(), "reference-"));

  after(() => {
    fs.rmSync(generated, { recursive: true, force: true });
  });

  it("describes no input of a current model on the page of a frozen one", () => {
    for (const [file, text] of textsOf(path.join(root, "docs", "reference"))) {
      if (!file.includes("cosi2020")) assert.deepEqual(text.match(/cosi2020\d+\.md#[\w-]+/g), null, file);
    }
  });

  it("matches the current TSDoc; `npm run docs` regenerates it", async function () {
    this.timeout(600_000);
    const typedoc = path.join(root, "node_modules", "typedoc", "bin", "typedoc");
    await promisify(execFile)(process.execPath, [typedoc, "--out", generated], { cwd: root });
    const [now, committed] = [textsOf(generated), textsOf(path.join(root, "docs", "reference"))];
    committed.delete("error-codes.md"); // Has its own generator and test.
    assert.ok(now.size > 1);
    assert.deepEqual([...now.keys()], [...committed.keys()]);
    for (const [file, text] of now) assert.equal(committed.get(file), text, file);
  });
});
