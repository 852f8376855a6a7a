import assert from "node:assert/strict";
import { secretKind } from "../../../../provider/kubernetes/object";
import { Steps202002 } from "../../../support/models/cosi-2020-02/steps";
import { Workflow202002 } from "../../../support/models/cosi-2020-02/workflow";
import { beginRun, closeConnections } from "../../../support/run";
import { kinds } from "../../../support/models/cosi-2020-02/crds";

describe("a Bucket whose source Secret was deleted manually (COSI proposal of 2020-02-27)", function () {
  this.timeout(180_000);
  let workflow: Workflow202002;
  let steps: Steps202002;

  before(async () => {
    beginRun();
    workflow = await Workflow202002.start();
    steps = new Steps202002(workflow);
  });

  after(async () => {
    await closeConnections();
    await workflow.stop();
  });

  it("is deleted in one destroy [K02-092]", async () => {
    const created = await steps.up("by-hand");
    const source = { namespace: workflow.sourceNamespace, name: steps.contentName(created) };
    await workflow.cluster.client.delete(secretKind, source);
    assert.equal(await workflow.cluster.client.get(secretKind, source), undefined);
    await steps.destroy(created);
    assert.deepEqual(workflow.driver.rpcs(), ["create", "delete"]);
    assert.equal(
      await workflow.cluster.client.get(kinds.bucket, { namespace: workflow.namespace, name: "by-hand" }),
      undefined,
    );
  });
});
