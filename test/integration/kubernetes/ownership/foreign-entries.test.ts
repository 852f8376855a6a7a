import assert from "node:assert/strict";
import * as fs from "node:fs";
import { removeFinalizers } from "../../../../provider/kubernetes/finalizers";
import {
  configMapKind,
  secretKind,
  type KubernetesKind,
  type ObjectMetadata,
  type ObjectReference,
} from "../../../../provider/kubernetes/object";
import { objectBucketKind } from "../../../../provider/models/objectbucket/kinds";
import { objectBucketNameOf } from "../../../../provider/models/objectbucket/names";
import {
  apiVersion,
  bucketAccessKind,
  finalizers,
  modelName,
} from "../../../../provider/models/objectstorage-v1alpha1/kinds";
import { Fixture202002 } from "../../../support/models/cosi-2020-02/fixture";
import type { ApiProxy } from "../../../support/faults/api-proxy";
import { ClusterProxy } from "../../../support/faults/cluster-proxy";
import { assertSucceeded } from "../../../support/program-stack";
import { Lifecycle } from "../../../support/lifecycle";
import { ObjectBucketFixture } from "../../../support/models/objectbucket/fixture";
import { cluster, newNamespace, stackId, type Cluster } from "../../../support/kubernetes/shared-cluster";
import { accessTo, claimedBucket, installDefinitions } from "../../../support/models/objectstorage/objects";
import { secretProvider } from "../../../support/providers";

const foreignFinalizer = "example.com/backup";

/** An operator writes into our object between our read and our write. */
describe("finalizers and owners that others add concurrently", function () {
  this.timeout(180_000);
  let kube: Cluster;

  before(async () => {
    kube = await cluster();
    await installDefinitions(kube);
  });

  /** An existing owner, although the server does not check this. */
  async function foreignOwner(namespace: string) {
    const { metadata } = await kube.client.create(configMapKind, { metadata: { namespace, name: "backup" } });
    return { apiVersion: "v1", kind: "ConfigMap", name: metadata.name, uid: metadata.uid ?? "" };
  }

  /** Injects a write before our first matching request. @returns a function that removes the hook. */
  function writeDuring(api: ApiProxy, request: RegExp, write: () => Promise<unknown>): () => void {
    let isDone = false;
    api.at = async ({ stage, method, path }) => {
      if (isDone || stage === "after" || !request.test(`${method} ${path}`)) return undefined;
      isDone = true;
      await write();
      return undefined;
    };
    return () => {
      api.at = () => undefined;
      assert.ok(isDone, "the write did not come");
    };
  }

  async function metadataOf(kind: KubernetesKind, reference: ObjectReference): Promise<ObjectMetadata> {
    const found = await kube.client.get(kind, reference);
    return found?.metadata ?? assert.fail(`there is no ${kind.kind}`);
  }

  /** Appends to the current entries. */
  async function add(kind: KubernetesKind, reference: ObjectReference, change: Partial<ObjectMetadata>) {
    const { finalizers: live = [], ownerReferences: owners = [] } = await metadataOf(kind, reference);
    const metadata = {
      finalizers: [...live, ...(change.finalizers ?? [])],
      ownerReferences: [...owners, ...(change.ownerReferences ?? [])],
    };
    await kube.client.patch(kind, reference, { metadata });
  }

  it("are preserved when a credentials Secret is reconciled", async () => {
    const proxy = await ClusterProxy.start(kube);
    const provider = new Lifecycle(secretProvider);
    const namespace = await newNamespace(kube);
    const { access, secretName } = await accessTo(kube, await claimedBucket(kube, namespace), "rw");
    const inputs = {
      kubernetes: { kubeconfig: fs.readFileSync(proxy.api.kubeconfig, "utf8"), stackId },
      namespace,
      name: secretName,
      owner: { apiVersion, kind: bucketAccessKind.kind, name: access.name, uid: access.uid },
      data: { key: "first" },
      finalizer: finalizers.secret,
      model: modelName,
    };
    const reference = { namespace, name: secretName };
    const { outputs } = await provider.create(inputs);
    const owner = await foreignOwner(namespace);
    const found = writeDuring(proxy.api, /^PATCH \S+\/secrets\//, () =>
      add(secretKind, reference, { finalizers: [foreignFinalizer], ownerReferences: [owner] }),
    );
    await provider.update(outputs, { ...inputs, data: { key: "second" } });
    found();
    const after = await kube.client.get(secretKind, reference);
    assert.deepEqual(after?.["data"], { key: Buffer.from("second").toString("base64") });
    const { metadata } = after;
    assert.deepEqual(new Set(metadata.finalizers), new Set([finalizers.secret, foreignFinalizer]));
    const owners = metadata.ownerReferences?.map(({ uid }) => uid);
    assert.deepEqual(new Set(owners), new Set([access.uid, owner.uid]));
    await kube.client.patch(secretKind, reference, { metadata: { finalizers: null } });
    await proxy.stop();
  });

  it("are preserved when an ObjectBucket is reconciled", async () => {
    const fixture = await ObjectBucketFixture.start();
    const created = await fixture.claimFor("greenfield", "update");
    const name = objectBucketNameOf({ namespace: created.namespace, name: "photos" });
    const found = writeDuring(fixture.api, /^PATCH \S+\/objectbuckets\/[^/]+$/, () =>
      add(objectBucketKind, { name }, { finalizers: [foreignFinalizer] }),
    );
    assertSucceeded(await fixture.run(created, "update"));
    found();
    const { finalizers: live = [], annotations } = await metadataOf(objectBucketKind, { name });
    assert.ok(live.includes(foreignFinalizer), live.join());
    assert.equal(annotations?.["note"], created.choice.note);
    await removeFinalizers(kube.client, objectBucketKind, { name }, undefined, [foreignFinalizer]);
    await fixture.assertBound(created);
    assertSucceeded(await created.stack.destroy());
    await fixture.stop();
  });

  it("are preserved when a copied Secret is synchronized with its source", async () => {
    const fixture = await Fixture202002.start();
    const created = await fixture.stack("greenfield");
    assertSucceeded(await created.stack.up());
    const reference = { namespace: created.namespace, name: "photos-creds" };
    await kube.client.patch(secretKind, reference, { data: { secretKey: "ZWRpdGVk" } });
    assertSucceeded(await created.stack.refresh());
    const owner = await foreignOwner(created.namespace);
    const found = writeDuring(fixture.api, /^PATCH \S+\/secrets\/photos-creds$/, () =>
      add(secretKind, reference, { ownerReferences: [owner] }),
    );
    assertSucceeded(await created.stack.up());
    found();
    const { ownerReferences } = await metadataOf(secretKind, reference);
    assert.ok(
      ownerReferences?.some(({ uid }) => uid === owner.uid),
      "the owner is lost",
    );
    await fixture.assertBound(created);
    assertSucceeded(await created.stack.destroy());
    await fixture.stop();
  });
});
