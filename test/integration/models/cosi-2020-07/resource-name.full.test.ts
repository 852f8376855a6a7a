import assert from "node:assert/strict";
import { Workflow202007 } from "../../../support/models/cosi-2020-07/workflow";
import { assertCode } from "../../../support/errors";

describe("a new resourceName in an existing stack", function () {
  this.timeout(600_000);

  it("fails the preview, and keeps the bucket when stackId confirms it", async () => {
    const workflow = await Workflow202007.start();
    const program = (options: object): string =>
      workflow
        .programHead()
        .replace("const driver", `july.install(${JSON.stringify(options)});\nconst driver`) +
      'new july.BucketRequest("photos", { namespace, protocol: "s3", bucketClass: gold });';
    try {
      const stack = await workflow.stack(program({}));
      await stack.up();
      stack.write(program({ resourceName: "east" }));
      const { code, text } = await stack.run(["preview"]);
      assert.notEqual(code, 0);
      assertCode(text, "InstallationRenamed", "resourceName");
      stack.write(program({ resourceName: "east", stackId: /stackId: "([\w-]+)"/.exec(text)?.[1] }));
      await stack.succeed(["up", "--yes"]);
      assert.deepEqual(workflow.driver.rpcs(), ["create"]);
    } finally {
      await workflow.stop();
    }
  });
});
