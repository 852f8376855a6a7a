import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import { secretKind } from "../../../../provider/kubernetes/object";
import { DeploymentWorkflow, kinds } from "../../../support/models/deployment/workflow";
import { errors } from "../../../support/programs/output";
import { assertCode } from "../../../support/errors";
import type { Stack } from "../../../support/stack";

const login = (request: string): string => `
new DeploymentAccess("login", {
  namespace, deploymentRequest: ${request}, deploymentAccessClass: keys, credentialsSecretName: "login",
});
`;

const existing = (rest = `deploymentRequest: { namespace, name: "ledger" }`): string => `
const theirs = new Deployment("theirs", {
  name: "theirs-" + namespace, deploymentClass: gold, existingDeploymentId: "ledger/1 = x", ${rest}
});
const ledger = new DeploymentRequest("ledger", { namespace, existingDeployment: theirs });
`;

describe("existing backend resources and foreign objects", function () {
  this.timeout(600_000);
  let flow: DeploymentWorkflow;
  let stack: Stack;

  beforeEach(async () => {
    flow = await DeploymentWorkflow.start();
    stack = await flow.stack(flow.programHead());
  });
  afterEach(() => flow.stop());

  it("never creates or deletes a static Deployment, and only grants and revokes by its id [DEP-095] [DEP-015] [DEP-031]", async () => {
    stack.write(flow.programHead() + existing() + login("ledger"));
    await stack.up();
    await stack.up();
    const found = await flow.cluster.client.get(kinds.deployment, { name: `theirs-${flow.namespace}` });
    assert.ok(found);
    const { deletionPolicy, existingDeploymentID } = found["spec"] as Record<string, unknown>;
    assert.deepEqual([deletionPolicy, existingDeploymentID], ["Retain", "ledger/1 = x"]);
    assert.deepEqual(found["status"], { ready: true, deploymentID: "ledger/1 = x" });
    await stack.destroy();
    assert.deepEqual(flow.driver.rpcs(), ["grant", "revoke"]);
    const { grant, revoke } = flow.driver.requests();
    assert.deepEqual([grant[0]?.bucketId, revoke[0]?.bucketId], ["ledger/1 = x", "ledger/1 = x"]);
  });

  it("rejects a static Deployment that names another request [DEP-095]", async () => {
    stack.write(
      flow.programHead() + existing(`deploymentRequest: { namespace, name: "other" }`) + login("ledger"),
    );
    const message = errors(await stack.fail(["up", "--yes", "--skip-preview"])).join("\n");
    assert.match(message, /\[BucketInUse\].*ledger .*Deployment theirs-.*DeploymentRequest \S+\/other/);
    assert.deepEqual(flow.driver.rpcs(), []);
    await stack.destroy();
  });

  it("rejects policy Delete in the preview, with and without a cluster [DEP-015] [DEP-095]", async () => {
    stack.write(flow.programHead() + existing(`deletionPolicy: "Delete"`));
    assert.match(
      await stack.fail(["preview"]),
      /\[InvalidArgument\] .*deletionPolicy is "Delete".*existingDeploymentId/,
    );
    stack.write(`${flow.programHead()}
new cosi.Deployment("theirs", { driver, existingDeploymentId: "ledger", deletionPolicy: "Delete" });`);
    assertCode(
      await stack.fail(["preview"]),
      "InvalidArgument",
      /existingDeploymentId .*deletionPolicy "Retain"/,
    );
    assert.deepEqual(flow.driver.fake.calls, []);
  });

  it("stops up before the grant if a foreign Secret has the name, and leaves it unchanged [DEP-094]", async () => {
    const { client } = flow.cluster;
    const reference = { namespace: flow.namespace, name: "login" };
    await client.create(secretKind, { metadata: reference, data: { mine: "bWluZQ==" } });
    const before = JSON.stringify(await client.get(secretKind, reference));
    const orders = `const orders = new DeploymentRequest("orders", { namespace, deploymentClass: gold });\n`;
    stack.write(flow.programHead() + orders + login("orders"));
    const message = errors(await stack.fail(["up", "--yes", "--skip-preview"])).join("\n");
    assert.match(message, /\[ForeignObject\] Secret \S+\/login .*DeploymentAccess login/);
    assert.deepEqual(flow.driver.rpcs(), ["create"]);
    assert.equal(JSON.stringify(await client.get(secretKind, reference)), before);
    await stack.destroy();
    assert.deepEqual(flow.driver.rpcs(), ["create", "delete"]);
  });

  it("does not delete a deployment if one of its accounts could not be revoked [DEP-016]", async () => {
    const orders = `const orders = new DeploymentRequest("orders", { namespace, deploymentClass: gold });\n`;
    const second = login("orders").replaceAll("login", "second");
    stack.write(flow.programHead() + orders + login("orders") + second);
    await stack.up();
    flow.driver.forget();
    flow.driver.reject("revoke", { code: status.PERMISSION_DENIED, message: "not yours" });
    const message = await stack.fail(["destroy", "--yes", "--skip-preview", "--continue-on-error"]);
    assert.match(message, /not yours.*\n *DriverRevokeDeploymentAccess: PERMISSION_DENIED/);
    assert.deepEqual(flow.driver.rpcs(), ["revoke", "revoke"]);
    assert.equal(flow.driver.buckets.size, 1);
    await stack.destroy();
    assert.deepEqual([flow.driver.buckets.size, flow.driver.accounts.size], [0, 0]);
  });

  it("retains the deployment and revokes every account if no policy is given [DEP-016]", async () => {
    stack.write(`${flow.programHead()}
const orders = new cosi.Deployment("orders", { driver });
for (const name of ["a", "b", "c"]) new cosi.DeploymentAccess(name, { deployment: orders });`);
    flow.driver.on("received", async () => {
      await new Promise((resolve) => setTimeout(resolve, 200));
      return undefined;
    });
    await stack.up();
    await stack.destroy();
    const [create, ...rest] = flow.driver.rpcs();
    assert.equal(create, "create");
    assert.deepEqual(rest, ["grant", "grant", "grant", "revoke", "revoke", "revoke"]);
    assert.equal(flow.driver.buckets.size, 1);
  });
});
