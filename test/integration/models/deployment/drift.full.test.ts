import assert from "node:assert/strict";
import {
  secretKind,
  type KubernetesKind,
  type ObjectReference,
} from "../../../../provider/kubernetes/object";
import { DeploymentWorkflow, kinds } from "../../../support/models/deployment/workflow";
import type { Stack } from "../../../support/stack";

const refresh = ["refresh", "--yes", "--skip-preview", "--diff"];

const program = `
const orders = new DeploymentRequest("orders", { namespace, deploymentClass: gold });
new DeploymentAccess("orders-rw", {
  namespace, deploymentRequest: orders, deploymentAccessClass: keys, credentialsSecretName: "orders-login",
  secretLabels: { app: "shop" },
});
`;

describe("manual changes to a deployment's objects", function () {
  this.timeout(600_000);
  let flow: DeploymentWorkflow;
  let stack: Stack;
  let deployment: ObjectReference;
  /** The program's objects, by the names used below. */
  let objects: Readonly<
    Record<"request" | "deployment" | "access" | "secret", readonly [KubernetesKind, ObjectReference]>
  >;

  before(async () => {
    flow = await DeploymentWorkflow.start();
    stack = await flow.stack(flow.programHead({ parameters: { tier: "1" } }) + program);
    await stack.up();
    const { namespace } = flow;
    deployment = { name: (await flow.deploymentOf("orders")).metadata.name };
    objects = {
      request: [kinds.deploymentRequest, { namespace, name: "orders" }],
      deployment: [kinds.deployment, deployment],
      access: [kinds.deploymentAccess, { namespace, name: "orders-rw" }],
      secret: [secretKind, { namespace, name: "orders-login" }],
    };
    flow.driver.forget();
  });
  after(() => flow.stop());

  /** The content and identity of every object. */
  async function contents(): Promise<unknown[]> {
    return Promise.all(
      Object.values(objects).map(async ([kind, reference]) => {
        const found = await flow.cluster.client.get(kind, reference);
        const { uid, finalizers = [], labels = {} } = found?.metadata ?? {};
        return {
          uid,
          finalizers,
          labels,
          spec: found?.["spec"],
          status: found?.["status"],
          data: found?.["data"],
        };
      }),
    );
  }

  it("refresh reports them and up reverts them without an RPC [DEP-096]", async () => {
    const { client } = flow.cluster;
    const original = await contents();
    const none = { metadata: { finalizers: null } };
    await client.patch(...objects.request, { spec: { deploymentClassName: "other" }, ...none });
    await client.patchStatus(...objects.request, { ready: false, deploymentName: "elsewhere" });
    await client.patch(...objects.deployment, { spec: { parameters: { tier: "9" } }, ...none });
    await client.patchStatus(...objects.deployment, { ready: false, deploymentID: "elsewhere" });
    await client.patch(...objects.access, { spec: { credentialsSecretName: "elsewhere" }, ...none });
    await client.patchStatus(...objects.access, { accessGranted: false, accountID: "somebody" });
    await client.patch(...objects.secret, {
      data: { accessKeyID: "e30=", more: "bW9yZQ==" },
      metadata: { finalizers: null, labels: { app: "other" } },
    });

    const seen = await stack.succeed(refresh);
    for (const text of [
      /DeploymentRequest's finalizer deployment\.pulumi-cosi\/protection is missing/,
      /Deployment's status\.deploymentID is \\?"elsewhere\\?"/,
      /DeploymentAccess's status\.accountID is \\?"somebody\\?"/,
      /data key accessKeyID was changed/,
      /label app is other/,
      /=> "other"/,
      /=> "elsewhere"/,
    ]) {
      assert.match(seen, text);
    }
    await stack.up();
    assert.deepEqual(await contents(), original);
    await stack.succeed(["preview", "--expect-no-changes"]);
    assert.deepEqual(flow.driver.fake.calls, []);
  });

  it("recreates a deleted Deployment and Secret without an RPC [DEP-096]", async () => {
    const { client } = flow.cluster;
    const [, , , secret] = (await contents()) as { data: unknown }[];
    for (const [kind, reference] of [objects.deployment, objects.secret]) {
      await client.patch(kind, reference, { metadata: { finalizers: null } });
      await client.delete(kind, reference);
    }
    await stack.succeed(refresh);
    await stack.up();
    const [request, created, access, again] = (await contents()) as {
      status: Record<string, unknown>;
      data: unknown;
    }[];
    assert.deepEqual(request?.status, { deploymentName: deployment.name, ready: true });
    assert.deepEqual(created?.status, { deploymentID: deployment.name, ready: true });
    assert.equal(access?.status["accessGranted"], true);
    assert.deepEqual(again?.data, secret?.data);
    await stack.succeed(["preview", "--expect-no-changes"]);
    assert.deepEqual(flow.driver.fake.calls, []);
  });

  it("revokes the recorded account in a destroy, though its Secret is gone [DEP-017]", async () => {
    const { client } = flow.cluster;
    const [kind, reference] = objects.secret;
    const { accountID } = ((await client.get(...objects.access))?.["status"] ?? assert.fail("not found")) as {
      accountID: string;
    };
    await client.patch(kind, reference, { metadata: { finalizers: null } });
    await client.delete(kind, reference);
    await stack.succeed(["destroy", "--yes", "--skip-preview"]);
    const { revoke } = flow.driver.requests();
    assert.deepEqual(
      revoke.map(({ bucketId, accountId }) => [bucketId, accountId]),
      [[deployment.name, accountID]],
    );
    assert.equal(flow.driver.accounts.size, 0);
  });

  it("binds a recreated request to the same deployment [DEP-096]", async () => {
    const { client } = flow.cluster;
    await stack.up();
    flow.driver.forget();
    const { metadata, status } = await flow.deploymentOf("orders");
    await client.patch(...objects.request, { metadata: { finalizers: null } });
    await client.delete(...objects.request);
    await stack.succeed(refresh);
    await stack.up();
    assert.deepEqual(flow.driver.rpcs(), []);
    const bound = await flow.deploymentOf("orders");
    assert.deepEqual([bound.metadata.uid, bound["status"]], [metadata.uid, status]);
    await stack.destroy();
  });

  it("makes no RPC after manual deletions, reports Terminating objects, and rewrites a Secret [DEP-093] [DEP-096]", async () => {
    await stack.up();
    flow.driver.forget();
    const { client } = flow.cluster;
    const data = (await client.get(...objects.secret))?.["data"];
    await client.delete(...objects.secret);
    const refreshed = await stack.succeed(refresh);
    assert.match(refreshed, /Secret \S*orders-login: is being deleted/);
    await stack.up();
    const again = (await client.get(...objects.secret)) ?? assert.fail("not found");
    assert.deepEqual(again["data"], data);
    assert.equal(again.metadata.deletionTimestamp, undefined);
    await client.delete(...objects.request);
    assert.match(await stack.succeed(refresh), /DeploymentRequest \S*orders: .*terminating since/);
    assert.deepEqual(flow.driver.fake.calls, []);
    await stack.destroy();
    assert.deepEqual(flow.driver.rpcs(), ["revoke", "delete"]);
    assert.equal(await client.get(...objects.request), undefined);
  });
});
