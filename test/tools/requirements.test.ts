import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import * as path from "node:path";

const root = path.join(__dirname, "..", "..");

describe("requirement IDs in test titles", () => {
  it("match the requirement lists, and coverage is reported per tier", () => {
    const said = execFileSync(process.execPath, ["tools/requirements.mjs"], { cwd: root, encoding: "utf8" });
    assert.match(said, /^deployment-interface\.md: 97 of 97 covered/m);
    assert.match(
      said,
      /^ {2}test:unit adds \d+: .*DEP-085.*\n {2}test adds \d+: .*DEP-093.*\n {2}test:full adds /m,
    );
  });
});
