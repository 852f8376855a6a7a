import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { alwaysOkDriver } from "../../../support/cosi-v1alpha1";
import { Stack } from "../../../../tools/local/stack";

describe("a project whose main is in a subfolder, with the backend file://.", function () {
  this.timeout(300_000);

  it("lets the providers read the state", async () => {
    const driver = await alwaysOkDriver().start();
    const stack = await Stack.create({ source: "" });
    const file = (name: string) => path.join(stack.folder, name);
    try {
      const runtime = "runtime: { name: nodejs, options: { typescript: false } }";
      fs.writeFileSync(file("Pulumi.yaml"), `name: program\n${runtime}\nmain: src/main.js\n`);
      fs.mkdirSync(file("src"));
      // A new resource with an alias reads the state.
      fs.writeFileSync(
        file("src/main.js"),
        `const cosi = require("pulumi-cosi/core");
        const driver = new cosi.Driver("store", { endpoint: ${JSON.stringify(driver.endpoint)} });
        new cosi.Bucket("photos", { driver }, { aliases: [{ name: "pictures" }] });`,
      );
      const variables = { PULUMI_BACKEND_URL: "file://." };
      await stack.succeed(["stack", "init", "relative"], variables);
      assert.doesNotMatch(await stack.up(variables), /pulumi stack export/);
      assert.deepEqual(fs.readdirSync(file("src")), ["main.js"]);
    } finally {
      await stack.remove();
      driver.stop();
    }
  });
});
