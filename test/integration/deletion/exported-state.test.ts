import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";
import { alwaysOkDriver, paths } from "../../support/cosi-v1alpha1";
import { quickProgram } from "../../support/programs/program";
import { assertCode } from "../../support/errors";
import { Stack } from "../../support/stack";

const source = `
import * as cosi from "pulumi-cosi";
const [name, ...former] = process.env["NAMES"]!.split(" ");
const driver = new cosi.Driver("store", { endpoint: process.env["DRIVER"] });
new cosi.Bucket(name!, { driver, deletionPolicy: "Delete" }, { aliases: former.map((name) => ({ name })) });
new cosi.BucketAccess("key", { bucket: new cosi.Bucket("logs-" + name, { driver, name: "logs" }) });
`;

describe("the state that a provider exports", function () {
  this.timeout(300_000);

  it("needs neither pulumi on PATH nor checkpoints to keep keys and stop a reverted rename [DATA-016]", async () => {
    const driver = await alwaysOkDriver().start();
    const stack = await Stack.create(
      { source },
      { ...quickProgram, DRIVER: driver.endpoint, PULUMI_SKIP_CHECKPOINTS: "true" },
    );
    const folders = (stack.environment.env["PATH"] ?? "").split(delimiter);
    const PATH = folders.filter((folder) => !existsSync(join(folder, "pulumi"))).join(delimiter);
    const count = (call: string) => driver.calls.filter(({ path }) => path === call).length;
    try {
      await stack.up({ PATH, NAMES: "a" });
      assert.doesNotMatch(await stack.up({ PATH, NAMES: "c a b" }), /stack export/);
      const error = await stack.fail(["up", "--yes", "--skip-preview"], { PATH, NAMES: "b a" });
      assertCode(error, "DataProtected", 'add aliases: [{ name: "c" }]');
      assert.deepEqual([paths.grant, paths.revoke, paths.delete].map(count), [1, 0, 0]);
    } finally {
      await stack.remove();
      driver.stop();
    }
  });
});
