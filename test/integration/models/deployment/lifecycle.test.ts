import assert from "node:assert/strict";
import { status as grpcStatus } from "@grpc/grpc-js";
import {
  secretKind,
  type KubernetesKind,
  type KubernetesObject,
} from "../../../../provider/kubernetes/object";
import { DeploymentWorkflow, kinds, type ClassOptions } from "../../../support/models/deployment/workflow";
import type { Executor, Invocation, StackExecutor } from "../../../support/sequences/executors/executor";
import { simulatedExecutor } from "../../../support/sequences/executors/simulated";

const requestsAndAccess = `
const orders = new DeploymentRequest("orders", { namespace, deploymentClass: gold });
new DeploymentAccess("orders-rw", {
  namespace, deploymentRequest: orders, deploymentAccessClass: keys, credentialsSecretName: "orders-login",
});
`;

describe("the lifecycle of a deployment and its access, on a real API server with a simulated engine", function () {
  this.timeout(600_000);
  let flow: DeploymentWorkflow;
  let executor: Executor, stack: StackExecutor;
  let requestUid: string;
  let accessUid: string;
  /** Replaces the identifiers in object and call names with readable labels. */
  let say: (text: string) => string;

  const first = { parameters: { tier: "1" }, accessParameters: { mode: "rw" } };

  async function run(
    classes: ClassOptions,
    body = requestsAndAccess,
    options: Partial<Invocation> = {},
    expected = "succeeded",
  ) {
    const source =
      flow.programHead(classes).replace(/import \* as cosi from (.*);/, "const cosi = require($1);") + body;
    const { status, output } = await stack.run({
      command: "up",
      program: [{ type: "Script", name: "program", args: { source } }],
      variables: { KUBECONFIG: flow.kubeconfigPath },
      ...options,
    });
    assert.equal(status, expected, output);
  }

  before(async () => {
    flow = await DeploymentWorkflow.start();
    executor = await simulatedExecutor();
    stack = await executor.createStack(flow.namespace);
    await run(first);
    requestUid = (await get(kinds.deploymentRequest, "orders")).metadata.uid ?? "";
    accessUid = (await get(kinds.deploymentAccess, "orders-rw")).metadata.uid ?? "";
    say = (text) => text.replaceAll(requestUid, "<request>").replaceAll(accessUid, "<access>");
  });
  after(() => Promise.all([flow.stop(), executor.stop()]));

  async function get(kind: KubernetesKind, name: string): Promise<KubernetesObject> {
    const found = await flow.cluster.client.get(kind, { namespace: flow.namespace, name });
    assert.ok(found, `there is no ${kind.kind} ${name}`);
    return found;
  }
  const texts = async (): Promise<string[]> => (await flow.timeline.texts()).map((text) => say(text));

  it("writes the request, Deployment, access and Secret in order around Create and Grant [DEP-093]", async () => {
    assert.deepEqual((await texts()).slice(0, created.length), created);
  });

  it("names the Deployment and account after the request and access UIDs, and sends the classes' settings [DEP-092]", async () => {
    const { create, grant } = flow.driver.requests();
    assert.equal((await flow.deploymentOf("orders")).metadata.name, `deployment-${requestUid}`);
    assert.deepEqual(
      create.map(({ name, parameters }) => [name, Object.fromEntries(parameters)]),
      [[`deployment-${requestUid}`, first.parameters]],
    );
    assert.deepEqual(
      grant.map(({ name, bucketId, authenticationType, parameters }) => [
        name,
        bucketId,
        authenticationType,
        Object.fromEntries(parameters),
      ]),
      [[`da-${accessUid}`, `deployment-${requestUid}`, 1, first.accessParameters]],
    );
  });

  it("writes the driver's keys unchanged to an Opaque Secret that the access owns [DEP-088] [DEP-094]", async () => {
    const secret = await get(secretKind, "orders-login");
    assert.equal(secret["type"], "Opaque");
    const data = Object.entries(secret["data"] as Record<string, string>);
    assert.deepEqual(
      Object.fromEntries(data.map(([key, value]) => [key, Buffer.from(value, "base64").toString()])),
      {
        accessKeyID: "AKEXAMPLE1",
        accessSecretKey: "s3cr3t/of+AKEXAMPLE1",
        endpoint: "http://127.0.0.1:9",
        region: "eu-1",
      },
    );
    assert.deepEqual(secret.metadata.ownerReferences, [
      {
        apiVersion: kinds.apiVersion,
        kind: "DeploymentAccess",
        name: "orders-rw",
        uid: accessUid,
        controller: true,
      },
    ]);
  });

  it("is unaffected by edits to its classes' parameters, and the next update has no steps [DEP-092]", async () => {
    await flow.restart();
    const edited = { parameters: { tier: "2" }, accessParameters: { mode: "ro" } };
    await run(edited);
    const unchanged = await stack.state();
    // The fault would fail the first create, update or delete.
    await run(edited, requestsAndAccess, { stepFault: { at: 1 } });
    assert.deepEqual(await stack.state(), unchanged);
    assert.deepEqual(flow.driver.fake.calls, []);
    assert.deepEqual(await texts(), []);
  });

  it("updates the Secret in place when the account is rotated, and revokes the old one last [DEP-094]", async () => {
    const before = await get(secretKind, "orders-login");
    const rotated = requestsAndAccess.replace(
      `"orders-login",`,
      `"orders-login", rotation: { trigger: "now" },`,
    );
    await run(first, rotated);
    assert.deepEqual(flow.driver.rpcs(), ["grant", "revoke"]);
    const after = await get(secretKind, "orders-login");
    assert.equal(after.metadata.uid, before.metadata.uid);
    assert.notDeepEqual(after["data"], before["data"]);
    assert.equal(flow.driver.accounts.size, 1);
  });

  it("does not delete the deployment if its account could not be revoked [DEP-016]", async () => {
    flow.driver.forget();
    flow.driver.reject("revoke", { code: grpcStatus.PERMISSION_DENIED, message: "not yours" });
    await run(first, "", { command: "destroy" }, "failed");
    assert.deepEqual([flow.driver.rpcs(), flow.driver.buckets.size], [["revoke"], 1]);
    await run(first);
  });

  it("deletes in order around Revoke and Delete in one destroy, passing the create and grant contexts [DEP-093] [DEP-033]", async () => {
    await flow.restart();
    await run(first, "", { command: "destroy" });
    const { revoke, delete: deletes } = flow.driver.requests();
    assert.deepEqual(
      deletes.map(({ bucketId, deleteContext }) => [say(bucketId), Object.fromEntries(deleteContext)]),
      [["deployment-<request>", first.parameters]],
    );
    assert.deepEqual(
      revoke.map(({ revokeAccessContext }) => Object.fromEntries(revokeAccessContext)),
      [first.accessParameters],
    );
    assert.deepEqual((await texts()).filter(isMilestone), removed);
    for (const kind of [kinds.deploymentRequest, kinds.deploymentAccess, secretKind]) {
      assert.deepEqual(await flow.cluster.client.list(kind, { namespace: flow.namespace }), []);
    }
    assert.equal(
      await flow.cluster.client.get(kinds.deployment, { name: `deployment-${requestUid}` }),
      undefined,
    );
  });
});

const created = [
  "DeploymentRequest orders added",
  "DeploymentRequest orders +finalizer protection",
  "Deployment deployment-<request> added",
  "Deployment deployment-<request> +finalizer protection",
  'DeploymentRequest orders status {"deploymentName":"deployment-<request>","ready":false}',
  "Deployment deployment-<request> +annotation pulumi-cosi/create-sent",
  "DriverCreateDeployment received",
  "DriverCreateDeployment done",
  'Deployment deployment-<request> status {"deploymentID":"deployment-<request>","ready":true}',
  'DeploymentRequest orders status {"deploymentName":"deployment-<request>","ready":true}',
  "DeploymentAccess orders-rw added",
  "DeploymentAccess orders-rw +finalizer protection",
  "Deployment deployment-<request> +finalizer in-use",
  "DriverGrantDeploymentAccess received",
  "DriverGrantDeploymentAccess done",
  'DeploymentAccess orders-rw status {"accessGranted":false,"accountID":"da-<access>"}',
  "Secret orders-login added",
  "Secret orders-login +finalizer protection",
  'DeploymentAccess orders-rw status {"accessGranted":true,"accountID":"da-<access>"}',
];

const isMilestone = (text: string): boolean => /deleted$|^Driver.* (received|done)$/.test(text);

const removed = [
  "Secret orders-login deleted",
  "DriverRevokeDeploymentAccess received",
  "DriverRevokeDeploymentAccess done",
  "DeploymentAccess orders-rw deleted",
  "DriverDeleteDeployment received",
  "DriverDeleteDeployment done",
  "Deployment deployment-<request> deleted",
  "DeploymentRequest orders deleted",
];
