import assert from "node:assert/strict";
import { removeFinalizers } from "../../../../provider/kubernetes/finalizers";
import { secretKind } from "../../../../provider/kubernetes/object";
import type { BucketObjects } from "../../../../provider/lifecycle/model";
import { createSentAnnotation } from "../../../../provider/lifecycle/pending-operation";
import { finalizers } from "../../../../provider/models/deployment/kinds";
import { accessLifecycle, bucketLifecycle, secretHooks } from "../../../../provider/resources/model-registry";
import { errorWith } from "../../../support/errors";
import { ctx } from "../../../support/run";
import { cluster, newNamespace, type Cluster } from "../../../support/kubernetes/shared-cluster";
import {
  accessToDeployment,
  installDeploymentKinds,
  kinds,
  requestedDeployment,
} from "../../../support/models/deployment/objects";
import { createOwned, finalizersOf, statusOf } from "../../../support/models/objectstorage/objects";

const protection = "deployment.pulumi-cosi/protection";
const inUse = "deployment.pulumi-cosi/in-use";
const call = { driverName: "cosi.example.com", parameters: { size: "s" } };
const going = {
  name: "d",
  bucketId: "d",
  driverName: "cosi.example.com",
  mayExist: true,
  facts: { state: "Delete" } as const,
};

describe("the Kubernetes hooks of a deployment (platform.plural.sh/v1alpha1)", function () {
  this.timeout(120_000);
  let kube: Cluster;
  let namespace: string;

  before(async () => {
    kube = await cluster();
    await installDeploymentKinds(kube);
  });

  beforeEach(async () => {
    namespace = await newNamespace(kube);
  });

  const lifecycleOf = (objects: BucketObjects) => bucketLifecycle(ctx, objects, call);

  it("add the finalizer and record the deployment name before the call [DEP-093]", async () => {
    const objects = await requestedDeployment(kube, namespace);
    assert.deepEqual(await lifecycleOf(objects).beforeCreate(), { earlierAttempt: false });
    assert.deepEqual(await finalizersOf(kube, kinds.deployment, objects.bucket), [protection]);
    assert.deepEqual(await statusOf(kube, kinds.deploymentRequest, objects.claim), {
      deploymentName: objects.bucket.name,
      ready: false,
    });
    const { metadata } = (await kube.client.get(kinds.deployment, objects.bucket)) ?? {};
    assert.ok(metadata?.annotations?.[createSentAnnotation]);
    assert.deepEqual(await lifecycleOf(objects).beforeCreate(), { earlierAttempt: true });
  });

  it("set ready together with the id, on the Deployment before the request [DEP-093]", async () => {
    const objects = await requestedDeployment(kube, namespace);
    const lifecycle = lifecycleOf(objects);
    await lifecycle.beforeCreate();
    await kube.client.delete(kinds.deploymentRequest, objects.claim);
    // With the request deleted, the step after the Deployment update fails, which reveals the order.
    await assert.rejects(lifecycle.created({ bucketId: "id:/%=" }), /DeploymentRequest .*: 404/);
    assert.deepEqual(await statusOf(kube, kinds.deployment, objects.bucket), {
      ready: true,
      deploymentID: "id:/%=",
    });
  });

  it("block deletion while a foreign access uses the request, and name the access [DEP-093]", async () => {
    const objects = await requestedDeployment(kube, namespace);
    await accessToDeployment(kube, objects, "ours");
    await lifecycleOf(objects).beforeDelete(going);
    await accessToDeployment(kube, objects, "theirs", {});
    const users = `DeploymentRequest ${namespace}/orders is used by DeploymentAccess ${namespace}/theirs`;
    await assert.rejects(
      lifecycleOf(objects).beforeDelete(going),
      errorWith("BucketInUse", "The deployment ", users),
    );
  });

  it("allow deletion if a foreign access uses another request", async () => {
    const objects = await requestedDeployment(kube, namespace);
    await createOwned(kube, kinds.deploymentAccess, {
      namespace,
      name: "of-another",
      spec: {
        deploymentRequestName: "another",
        deploymentAccessClassName: "login",
        credentialsSecretName: "s",
      },
      annotations: {},
    });
    await bucketLifecycle(ctx, objects, call).beforeDelete(going);
  });

  it("detect and revert manual edits [DEP-096]", async () => {
    const objects = await requestedDeployment(kube, namespace);
    const lifecycle = lifecycleOf(objects);
    await lifecycle.beforeCreate();
    await lifecycle.created({ bucketId: "id-1" });
    assert.deepEqual(await lifecycle.read({ bucketId: "id-1" }), { drift: [], notes: [] });
    await removeFinalizers(kube.client, kinds.deployment, objects.bucket, undefined, [protection]);
    await kube.client.patchStatus(kinds.deployment, objects.bucket, { deploymentID: "other" });
    await kube.client.patchStatus(kinds.deploymentRequest, objects.claim, { ready: false });
    assert.deepEqual((await lifecycle.read({ bucketId: "id-1" })).drift, [
      `Deployment's finalizer ${protection} is missing`,
      'Deployment\'s status.deploymentID is "other"',
      "request's status.ready is not true",
    ]);
    await lifecycle.restore({ bucketId: "id-1" });
    assert.deepEqual(await lifecycle.read({ bucketId: "id-1" }), { drift: [], notes: [] });
  });

  it("report a missing request by its kind [DEP-096]", async () => {
    const objects = await requestedDeployment(kube, namespace);
    const lifecycle = lifecycleOf(objects);
    await lifecycle.beforeCreate();
    await lifecycle.created({ bucketId: "id-1" });
    await kube.client.delete(kinds.deploymentRequest, objects.claim);
    const lost = `DeploymentRequest ${namespace}/orders (UID ${objects.claim.uid})`;
    assert.equal((await lifecycle.read({ bucketId: "id-1" })).lostClaim, lost);
  });

  it("report a manual deletion in progress, and remove both finalizers on delete [DEP-093]", async () => {
    const objects = await requestedDeployment(kube, namespace);
    const lifecycle = lifecycleOf(objects);
    await lifecycle.beforeCreate();
    await lifecycle.created({ bucketId: "id-1" });
    await accessLifecycle(ctx, await accessToDeployment(kube, objects, "rw")).beforeGrant({
      name: "da",
      rotates: false,
    });
    assert.deepEqual(await finalizersOf(kube, kinds.deployment, objects.bucket), [protection, inUse]);
    await kube.client.delete(kinds.deployment, objects.bucket);
    const { notes } = await lifecycle.read({ bucketId: "id-1" });
    assert.match(notes[0]?.text ?? "", /terminating since .*`pulumi destroy`/);
    await lifecycle.deleted();
    assert.equal(await kube.client.get(kinds.deployment, objects.bucket), undefined);
  });
});

describe("the Kubernetes hooks of a deployment access (platform.plural.sh/v1alpha1)", function () {
  this.timeout(120_000);
  const asked = { name: "da", rotates: false };
  let kube: Cluster;
  let namespace: string;

  before(async () => {
    kube = await cluster();
    await installDeploymentKinds(kube);
  });

  beforeEach(async () => {
    namespace = await newNamespace(kube);
  });

  async function readyDeployment() {
    const objects = await requestedDeployment(kube, namespace);
    const lifecycle = bucketLifecycle(ctx, objects, call);
    await lifecycle.beforeCreate();
    await lifecycle.created({ bucketId: objects.bucket.name });
    return objects;
  }

  it("reject a grant until the request and Deployment are ready", async () => {
    const objects = await requestedDeployment(kube, namespace);
    const access = await accessToDeployment(kube, objects, "rw");
    const refused = (what: string) =>
      errorWith("BucketNotReady", new RegExp(`rw: ${what} is not ready \\(status\\.ready`));
    await assert.rejects(
      accessLifecycle(ctx, access).beforeGrant(asked),
      refused(`DeploymentRequest ${namespace}/orders`),
    );
    await kube.client.patchStatus(kinds.deploymentRequest, objects.claim, {
      deploymentName: objects.bucket.name,
      ready: true,
    });
    await assert.rejects(
      accessLifecycle(ctx, access).beforeGrant(asked),
      refused(`Deployment ${objects.bucket.name}`),
    );
    assert.deepEqual(await finalizersOf(kube, kinds.deploymentAccess, access.access), []);
  });

  it("reject a grant if a foreign Secret exists, and leave it unchanged [DEP-094]", async () => {
    const access = await accessToDeployment(kube, await readyDeployment(), "rw");
    const metadata = { namespace, name: access.secretName };
    const foreign = await kube.client.create(secretKind, { metadata, data: { key: "c2VjcmV0" } });
    await assert.rejects(
      accessLifecycle(ctx, access).beforeGrant(asked),
      errorWith("ForeignObject", `Secret ${namespace}/rw-login`, "DeploymentAccess rw"),
    );
    assert.deepEqual(await kube.client.get(secretKind, metadata), foreign);
    assert.deepEqual(await finalizersOf(kube, kinds.deploymentAccess, access.access), []);
  });

  it("add finalizers before the grant, record the account after it, and report access once the Secret exists [DEP-093]", async () => {
    const access = await accessToDeployment(kube, await readyDeployment(), "rw");
    const lifecycle = accessLifecycle(ctx, access);
    await lifecycle.beforeGrant(asked);
    assert.deepEqual(await finalizersOf(kube, kinds.deploymentAccess, access.access), [protection]);
    assert.deepEqual(await finalizersOf(kube, kinds.deployment, access.bucket), [protection, inUse]);
    await lifecycle.granted({ name: "da", accountId: "account", bucketId: "another id" });
    const status = () => statusOf(kube, kinds.deploymentAccess, access.access);
    assert.deepEqual(await status(), { accountID: "account", accessGranted: false });
    const { apiVersion, kind } = kinds.deploymentAccess;
    const secret = secretHooks(ctx, {
      model: access.model,
      kubernetes: access.kubernetes,
      owner: { ...access.access, apiVersion, kind },
    });
    await secret?.writeStatus?.("written");
    assert.deepEqual(await status(), { accountID: "account", accessGranted: true });
    await kube.client.patchStatus(kinds.deploymentAccess, access.access, { accessGranted: false });
    assert.deepEqual(await secret?.detectDrift?.(), ["DeploymentAccess's status.accessGranted is not true"]);
    await secret?.writeStatus?.("deleting");
    assert.deepEqual(await status(), { accountID: "account", accessGranted: false });
  });

  it("release the Deployment with the last access, and release a Secret missing from the state [DEP-093]", async () => {
    const objects = await readyDeployment();
    const first = await accessToDeployment(kube, objects, "first");
    const second = await accessToDeployment(kube, objects, "second");
    for (const access of [first, second]) await accessLifecycle(ctx, access).beforeGrant(asked);
    const { apiVersion, kind } = kinds.deploymentAccess;
    await kube.client.create(secretKind, {
      metadata: {
        namespace,
        name: first.secretName,
        finalizers: [finalizers.secret],
        ownerReferences: [{ apiVersion, kind, name: first.access.name, uid: first.access.uid }],
      },
    });
    await accessLifecycle(ctx, first).revoked({ name: "da", accountId: "account" });
    assert.deepEqual(await finalizersOf(kube, kinds.deploymentAccess, first.access), []);
    assert.deepEqual(await finalizersOf(kube, secretKind, { namespace, name: first.secretName }), []);
    assert.deepEqual(await finalizersOf(kube, kinds.deployment, objects.bucket), [protection, inUse]);
    await accessLifecycle(ctx, second).revoked({ name: "da", accountId: "account" });
    assert.deepEqual(await finalizersOf(kube, kinds.deployment, objects.bucket), [protection]);
  });

  it("detect and revert manual edits [DEP-096]", async () => {
    const access = await accessToDeployment(kube, await readyDeployment(), "rw");
    const lifecycle = accessLifecycle(ctx, access);
    await lifecycle.beforeGrant(asked);
    await lifecycle.granted({ name: "da", accountId: "account", bucketId: access.bucket.name });
    await removeFinalizers(kube.client, kinds.deploymentAccess, access.access, undefined, [protection]);
    await removeFinalizers(kube.client, kinds.deployment, access.bucket, undefined, [inUse]);
    await kube.client.patchStatus(kinds.deploymentAccess, access.access, { accountID: "other" });
    const { drift } = await lifecycle.read({ name: "da", accountId: "account" });
    assert.deepEqual(drift, [
      'DeploymentAccess\'s status.accountID is "other"',
      `DeploymentAccess's finalizer ${protection} is missing`,
      `Deployment's finalizer ${inUse} is missing`,
    ]);
    await lifecycle.restore({ name: "da", accountId: "account" });
    assert.deepEqual(await lifecycle.read({ name: "da", accountId: "account" }), { drift: [], notes: [] });
  });
});
