import assert from "node:assert/strict";
import { alwaysOkDriver, paths } from "../../../support/cosi-v1alpha1";
import { quickProgram } from "../../../support/programs/program";
import { assertCode } from "../../../support/errors";
import { linkPlugin } from "../../../support/linked-plugin";
import { Stack } from "../../../support/stack";

/** Resources declared by type token, as in another language. The leader is not the plugin's. */
const source = `
import * as pulumi from "@pulumi/pulumi";
class Cosi extends pulumi.CustomResource { declare readonly reference: pulumi.Output<unknown>; }
const store = new Cosi("cosi:index:Driver", "store", { endpoint: process.env["DRIVER"], reference: undefined });
const provider = { create: async () => ({ id: "leader", outs: {} }) };
// For replaceWith, the engine does not start the bucket's plugin: it fails unless an earlier resource has started it.
const leader = new (class extends pulumi.dynamic.Resource {})(provider, "leader", {}, {
  replacementTrigger: process.env["TRIGGER"], deleteBeforeReplace: true, dependsOn: store,
});
new Cosi("cosi:index:Bucket", "photos", { driver: store.reference, deletionPolicy: "Delete" }, {
  replaceWith: process.env["FOLLOWS"] === "no" ? [] : [leader],
});
`;

describe("a bucket of the plugin with the option replaceWith", function () {
  this.timeout(300_000);

  it("is not deleted while it is protected, and can be deleted without the option [DATA-005]", async () => {
    const driver = await alwaysOkDriver().start();
    const stack = await Stack.create({ source }, { ...quickProgram, DRIVER: driver.endpoint, TRIGGER: "1" });
    const up = ["up", "--yes", "--skip-preview"];
    const deletes = () => driver.calls.filter(({ path }) => path === paths.delete).length;
    try {
      linkPlugin(stack);
      await stack.succeed(up);
      assertCode(await stack.fail(up, { TRIGGER: "2" }), "DataProtected", "replaceWith");
      assert.equal(deletes(), 0);
      await stack.succeed(up, { FOLLOWS: "no" });
      assert.doesNotMatch(await stack.succeed(["destroy", "--yes", "--skip-preview"]), /replaceWith/);
      assert.equal(deletes(), 1);
    } finally {
      await stack.remove();
      driver.stop();
    }
  });
});
