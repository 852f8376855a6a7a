import assert from "node:assert/strict";
import type { Review } from "../../../../cli/review/review";
import { bundledDriverName } from "../../../../provider/contracts/driver-name";
import { reviewOf } from "../../../support/cli/review";
import { ClaimWorkflow } from "../../../support/models/objectbucket/workflow";

const bucketPolicy = JSON.stringify({
  Version: "2012-10-17",
  Statement: [
    { Effect: "Deny", Principal: "*", Action: "s3:DeleteObject", Resource: "arn:aws:s3:::${bucket}/*" },
  ],
});

const program = (withPolicy: boolean) => `
const [name, allowedAdditionalConfig] = ["gold-" + namespace, ["bucketPolicy"]];
const storageClass = new objectbucket.StorageClass("gold", { driver, name, allowedAdditionalConfig });
const additionalConfig: Record<string, string> = ${JSON.stringify(withPolicy ? { bucketPolicy } : {})};
const claim = (name: string, args: object) =>
  new objectbucket.ObjectBucketClaim(name, { namespace, bucketName: name, additionalConfig, ...args }, { dependsOn: storageClass });
claim("declared", { storageClass });
claim("by-name", { driver, storageClassName: name, allowedAdditionalConfig });
`;

describe("a key that leaves additionalConfig, with the Pulumi CLI", function () {
  this.timeout(600_000);
  let workflow: ClaimWorkflow;

  before(async () => {
    // The preview makes no call, so a fake with the name of the bundled driver is enough.
    workflow = await ClaimWorkflow.start(undefined, bundledDriverName);
  });
  after(() => workflow.stop());

  it("is reported as wider access if it had a Deny [OBC-076]", async () => {
    const stack = await workflow.stack(workflow.programHead() + program(true));
    await stack.succeed(["up", "--yes", "--skip-preview"]);
    stack.write(workflow.programHead() + program(false));
    const preview = await stack.succeed(["preview", "--json"]);
    const { findings } = JSON.parse((await reviewOf(["-", "--json"], preview)).out) as Review;
    assert.deepEqual(findings.map(({ category, object }) => `${category} ${object}`).sort(), [
      "access-widening by-name",
      "access-widening declared",
    ]);
  });
});
