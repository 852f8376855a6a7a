import assert from "node:assert/strict";
import { assertCode } from "../../support/errors";
import { runPrintedCommand } from "../../support/leave-data";
import { models } from "../../support/models/claim-models";

const up = ["up", "--yes", "--skip-preview"];

describe("reverting a failed update of a claim with the Pulumi CLI [DATA-016]", function () {
  this.timeout(600_000);

  for (const {
    workflow,
    policy,
    classType,
    classArgs = "",
    claimType,
    claimArgs,
    id = "bucketId",
  } of models) {
    const program = ({ name = "photos", aliases = [] as string[], objectName = "photos", fails = false }) => `
const source = new cosi.${classType}("kept", { driver, name: "kept-" + namespace, ${policy}: "Retain", ${classArgs} });
const name = "photos";
const aliases = ${JSON.stringify(aliases.map((alias) => ({ name: alias })))};
export const id = new cosi.${claimType}("${name}", { namespace, ${claimArgs}, name: "${objectName}" }, { aliases }).${id};
${fails ? 'id.apply(() => { throw new Error("the rollout failed"); });' : ""}
`;

    it(`keeps the bucket of a ${claimType}`, async () => {
      const flow = await workflow.start();
      try {
        const stack = await flow.stack(flow.programHead() + program({}));
        const edit = (options: Parameters<typeof program>[0]) => {
          stack.write(flow.programHead() + program(options));
        };
        await stack.succeed(up);
        const before = await stack.outputs();
        flow.driver.forget();

        edit({ name: "pictures", aliases: ["photos"], fails: true });
        assert.match(await stack.fail(up), /the rollout failed/);
        edit({});
        // An ObjectBucketClaim has a Secret, which shows the rename before its object does.
        const code = claimType.startsWith("objectbucket") ? "DataLeftBehind" : "ForeignObject";
        assertCode(await stack.fail(up), code, 'add aliases: [{ name: "pictures" }]');
        // This would be the revert if "images" had been its name in between.
        edit({ name: "images", aliases: ["photos"] });
        assertCode(await stack.fail(["preview"]), "DataProtected", 'add aliases: [{ name: "pictures" }]');
        edit({ aliases: ["pictures"] });
        await stack.succeed(up);
        assert.deepEqual([await stack.outputs(), flow.driver.rpcs()], [before, []]);
        if (claimType.startsWith("cosi2020")) return;

        edit({ objectName: "replacement", fails: true });
        await runPrintedCommand(stack, await stack.fail(up));
        assert.match(await stack.fail(up), /the rollout failed/);
        edit({});
        assert.match(await stack.succeed([...up, "--refresh"]), /returns to \S+, which it had before/);
        assert.deepEqual([await stack.outputs(), flow.driver.buckets.size], [before, 2]);
        await stack.succeed(["preview", "--refresh", "--expect-no-changes"]);
      } finally {
        await flow.stop();
      }
    });
  }
});
