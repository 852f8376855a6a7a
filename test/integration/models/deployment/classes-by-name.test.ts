import assert from "node:assert/strict";
import { DeploymentWorkflow, kinds } from "../../../support/models/deployment/workflow";

const staticDeployment = `
new Deployment("ledger", { name: "ledger-" + namespace, deploymentClass: gold, existingDeploymentId: "eu/ledger" });
`;

const requests = `
const sources = { fresh: { deploymentClassName: "gold-" + namespace }, old: { existingDeploymentName: "ledger-" + namespace } };
for (const [name, source] of Object.entries(sources)) {
  const deploymentRequest = new DeploymentRequest(name, { namespace, driver, ...source });
  new DeploymentAccess(name, {
    namespace, deploymentRequest, deploymentAccessClassName: "keys-" + namespace, credentialsSecretName: name,
  });
}
`;

describe("classes by name in the deployment model", function () {
  this.timeout(300_000);

  it("uses another stack's classes and static Deployment, and deletes only its own deployment [DEP-095]", async () => {
    const flow = await DeploymentWorkflow.start();
    try {
      const options = { parameters: { size: "small" }, accessParameters: { role: "reader" } };
      const head = flow.programHead(options);
      await (await flow.stack(head + staticDeployment)).up();
      const team = await flow.stack(head.slice(0, head.indexOf("const gold")) + requests);
      await team.up();
      const [created] = flow.driver.buckets.keys();
      await team.destroy();

      const { create, grant, revoke, delete: deletes } = flow.driver.requests();
      assert.deepEqual(
        [...create, ...grant].map(({ parameters }) => Object.fromEntries(parameters)),
        [options.parameters, options.accessParameters, options.accessParameters],
      );
      for (const calls of [grant, revoke])
        assert.deepEqual(new Set(calls.map(({ bucketId }) => bucketId)), new Set([created, "eu/ledger"]));
      assert.deepEqual(
        deletes.map(({ bucketId }) => bucketId),
        [created],
      );
      assert.ok(await flow.cluster.client.get(kinds.deployment, { name: `ledger-${flow.namespace}` }));
    } finally {
      await flow.stop();
    }
  });
});
