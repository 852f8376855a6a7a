import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import * as path from "node:path";

const root = path.join(__dirname, "..", "..");

describe("requirement IDs in test titles", () => {
  let report: string;

  before(() => {
    report = execFileSync(process.execPath, ["tools/requirements.mjs"], { cwd: root, encoding: "utf8" });
  });

  it("match the requirement lists, and coverage is reported per tier", () => {
    assert.match(report, /^deployment-interface\.md: 97 of 97 covered/m);
    assert.match(
      report,
      /^ {2}test:unit adds \d+: .*DEP-086.*\n {2}test adds .*\n {2}test:integration adds \d+: .*DEP-093.*\n {2}test:full adds /m,
    );
  });

  it("cover every data-protection rule without test:full", () => {
    assert.match(
      report,
      /^data-protection\.md: 20 of 20 covered(.*\n){4} {2}test:full adds 0: .*\n {2}soak adds 0:/m,
    );
  });
});
