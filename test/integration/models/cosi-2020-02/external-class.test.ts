import assert from "node:assert/strict";
import { secretKind } from "../../../../provider/kubernetes/object";
import { Steps202002, specOf, type BucketSteps } from "../../../support/models/cosi-2020-02/steps";
import { Workflow202002 } from "../../../support/models/cosi-2020-02/workflow";
import { printed } from "../../../support/lifecycle";
import { beginRun, closeConnections } from "../../../support/run";
import { kinds } from "../../../support/models/cosi-2020-02/crds";

const bucketIdentifier = { bucketName: "legacy", region: "eu-9" };

describe("an external class with policy Delete for an existing bucket (COSI proposal of 2020-02-27)", function () {
  this.timeout(180_000);
  let workflow: Workflow202002;
  let steps: Steps202002;

  before(async () => {
    workflow = await Workflow202002.start();
    steps = new Steps202002(workflow);
  });

  beforeEach(() => {
    beginRun();
    workflow.driver.forget();
  });

  after(async () => {
    await closeConnections();
    await workflow.stop();
  });

  for (const [bucketCase, calls] of [
    ["brownfield", ["grant", "revoke"]],
    ["static", []],
  ] as const) {
    it(`is overridden with a warning, and destroy retains the bucket: ${bucketCase} [K02-033] [K02-054]`, async () => {
      const secretRef = { namespace: workflow.sourceNamespace, name: `${bucketCase}-keys` };
      const isStatic = bucketCase === "static";
      if (isStatic) await workflow.cluster.client.create(secretKind, { metadata: secretRef });
      const bucketClass = {
        releasePolicy: "Delete",
        bucketIdentifier,
        ...(isStatic ? { provisioner: null, secretRef } : {}),
      } as const;
      let created: BucketSteps | undefined;
      const lines = await printed(async () => {
        created = await steps.up(bucketCase, { bucketClass });
      });
      assert.ok(created !== undefined);
      assert.match(lines.join("\n"), new RegExp(`releasePolicy Delete and is ${bucketCase}.* Retain`));
      const content = await workflow.cluster.client.get(kinds.bucketContent, {
        name: steps.contentName(created),
      });
      assert.equal(specOf(content)["releasePolicy"], "Retain");
      await steps.destroy(created);
      assert.deepEqual(workflow.driver.rpcs(), calls);
    });
  }
});
