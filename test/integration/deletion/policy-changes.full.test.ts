import assert from "node:assert/strict";
import { readPreview } from "../../../cli/review/preview";
import { review } from "../../../cli/review/review";
import { runPrintedCommand } from "../../support/leave-data";
import { Workflow202002 } from "../../support/models/cosi-2020-02/workflow";
import { Workflow202007 } from "../../support/models/cosi-2020-07/workflow";
import { ClaimWorkflow } from "../../support/models/objectbucket/workflow";
import { models } from "../../support/models/claim-models";
import { classPreviewEnvironment } from "../../support/models/objectbucket/class-preview";

describe("policy changes with the Pulumi CLI", function () {
  this.timeout(300_000);

  for (const {
    workflow,
    policy,
    classType,
    classArgs = "",
    claimType,
    claimArgs,
    id = "bucketId",
  } of models) {
    const program = (edited: boolean, late = "Delete"): string => `
const edited = ${edited};
const classOf = (name: string, policy: string, tier: string) => new cosi.${classType}(name, {
  driver, name: name + "-" + namespace, ${policy}: policy, parameters: { tier }, ${classArgs}
});
const claim = (name: string, source: cosi.${classType}, edits: object) => new cosi.${claimType}(name, {
  namespace, protectData: false, ${claimArgs}, ...(edited ? edits : {}),
}).${id};
const deleting = classOf("deleting", "Delete", "1");
const changing = classOf("changing", edited ? "Delete" : "Retain", edited ? "2" : "1");
export const switched = claim("switched", deleting, { ${policy}: "Retain" });
export const replaced = claim("replaced", deleting, { ${policy}: "Retain", name: "replacement" });
export const untouched = claim("untouched", changing, {});
export const lowered = claim("lowered", changing, { ${policy}: "Delete" });
export const late = claim("late", deleting, { ${policy}: "${late}" });
`;

    it(`deletes only the ${claimType} whose ${policy} is Delete, as the preview reports`, async () => {
      const flow = await workflow.start();
      try {
        const stack = await flow.stack(flow.programHead() + program(false));
        await stack.up();
        const before = await stack.outputs();
        stack.write(flow.programHead() + program(true));

        const variables = workflow === ClaimWorkflow ? await classPreviewEnvironment() : {};
        const is2020 = workflow === Workflow202002 || workflow === Workflow202007;
        if (!is2020) await runPrintedCommand(stack, await stack.fail(["preview"], variables));
        const preview = await stack.succeed(["preview", "--json", "--show-replacement-steps"], variables);
        const warning = `${String(before["replaced"])}: the replacement moves workloads to a new, empty`;
        assert.equal(preview.includes(warning), is2020);
        assert.match(preview, /class changing-\S+ the change to parameters applies only to new/);
        assert.deepEqual(preview.match(/\S+(?=: keeps \w+Policy)/g), [before["untouched"]]);
        const { findings } = review(readPreview(preview, "the preview"));
        const hasAccount = workflow === ClaimWorkflow || workflow === Workflow202002;
        // The review does not report the policy of these models' classes.
        const revoked = findings.find(({ category }) => category === "credential-revoked");
        assert.deepEqual(
          findings
            .filter(({ category }) => !category.startsWith("credential"))
            .map(({ category, object }) => [category, object]),
          [
            ["orphaned-data", before["replaced"]],
            // These claims have a Secret, which switches to an empty bucket and loses its key.
            ...(hasAccount ? [before["replaced"], revoked?.object] : []).map((object) => [
              "workload-disrupted",
              object,
            ]),
            ["protection-lowered", before["lowered"]],
            ...(is2020 ? [] : [["protection-lowered", `changing-${flow.namespace}`]]),
            // The new key's parameters come from the new claim, so the preview does not know them.
            ...(workflow === ClaimWorkflow ? [["access-widening", before["replaced"]]] : []),
          ],
        );

        await stack.succeed(["up", "--yes", "--skip-preview"]);
        const after = await stack.outputs();
        assert.deepEqual({ ...after, replaced: before["replaced"] }, before);
        await stack.succeed(["preview", "--refresh", "--expect-no-changes"]);
        // Only the program of the destroy retains the last claim.
        stack.write(flow.programHead() + program(true, "Retain"));
        const destroyed = await stack.succeed(["destroy", "--yes", "--skip-preview", "--run-program"]);
        assert.match(destroyed, new RegExp(`Deleted \\w+ ${String(before["lowered"])} at `));
        assert.match(
          destroyed,
          new RegExp(`Retained \\w+ ${String(before["late"])} at .*"Retain" in the program`),
        );
        assert.deepEqual(
          [...flow.driver.buckets.keys()].sort(),
          [before["switched"], before["replaced"], before["untouched"], before["late"], after["replaced"]]
            .map(String)
            .sort(),
        );
      } finally {
        await flow.stop();
      }
    });
  }
});
