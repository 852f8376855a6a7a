import assert from "node:assert/strict";
import { join } from "node:path";
import { behindTraefikVariable } from "../../../tools/local/store";
import { provideTool } from "../../../tools/toolchain/toolchain";
import { runProgram } from "../../support/packaging/installed-package";
import { skipIfUnavailable } from "../../support/stores/start-or-skip";

const root = join(__dirname, "../../..");

/** The gate's files with the greatest variety of requests to each store. */
const suite = ["test/integration/stores/driver.test.ts", "test/integration/stores/settings.test.ts"];

/** moto is not started behind Traefik, so its tests would only repeat the gate. */
const withoutMoto = ["--fgrep", "the S3 driver on moto:", "--invert"];

describe("the driver and the settings of each store behind Traefik", function () {
  this.timeout(1_800_000);
  before(function () {
    return skipIfUnavailable(this, "traefik", provideTool("traefik"));
  });

  for (const file of suite) {
    it(`passes ${file}`, async () => {
      const mocha = join(root, "node_modules/mocha/bin/mocha.js");
      const env = { ...process.env, [behindTraefikVariable]: "1" };
      const { code, text } = await runProgram(
        process.execPath,
        [mocha, "--fail-zero", ...withoutMoto, file],
        {
          cwd: root,
          env,
        },
      );
      assert.equal(code, 0, text);
    });
  }
});
