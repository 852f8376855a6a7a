import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { behindTraefikVariable } from "../../../tools/local/store";
import { provideTool } from "../../../tools/toolchain/toolchain";
import { runProgram } from "../../support/packaging/installed-package";
import { skipIfUnavailable } from "../../support/stores/start-or-skip";
import { testFiles } from "../../tiers";

const root = join(__dirname, "../../..");

/** The gate's files that run on each store. */
const suite = testFiles("test:integration").filter(
  (file) =>
    /^test\/integration\/stores\/(?!traefik|rustfs)/.test(file) &&
    readFileSync(join(root, file), "utf8").includes("STORE_NAMES"),
);

describe("the store suite behind Traefik", function () {
  this.timeout(1_800_000);
  before(function () {
    return skipIfUnavailable(this, "traefik", provideTool("traefik"));
  });

  it("includes the driver's tests", () => {
    assert.ok(suite.includes("test/integration/stores/driver.test.ts"), `Selected: ${suite.join(", ")}`);
  });

  for (const file of suite) {
    it(`passes ${file}`, async () => {
      const mocha = join(root, "node_modules/mocha/bin/mocha.js");
      const env = { ...process.env, [behindTraefikVariable]: "1" };
      const { code, text } = await runProgram(process.execPath, [mocha, file], { cwd: root, env });
      assert.equal(code, 0, text);
    });
  }
});
