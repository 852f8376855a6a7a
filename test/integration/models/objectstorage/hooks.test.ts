import assert from "node:assert/strict";
import { removeFinalizers } from "../../../../provider/kubernetes/finalizers";
import { secretKind } from "../../../../provider/kubernetes/object";
import type { BucketLifecycle } from "../../../../provider/lifecycle/bucket-lifecycle";
import type { BucketObjects, CreateRequest } from "../../../../provider/lifecycle/model";
import { createSentAnnotation } from "../../../../provider/lifecycle/pending-operation";
import {
  bucketAccessKind,
  bucketClaimKind,
  bucketKind,
  finalizers,
} from "../../../../provider/models/objectstorage-v1alpha1/kinds";
import { accessLifecycle, bucketLifecycle } from "../../../../provider/resources/model-registry";
import { freePorts } from "../../../../tools/local/free-ports";
import { errorWith } from "../../../support/errors";
import { ctx } from "../../../support/run";
import { cluster, newNamespace, type Cluster } from "../../../support/kubernetes/shared-cluster";
import {
  accessTo,
  claimedBucket,
  createOwned,
  finalizersOf,
  installDefinitions,
  statusOf,
} from "../../../support/models/objectstorage/objects";

const goingBucket = {
  name: "b",
  bucketId: "b",
  driverName: "cosi.example.com",
  mayExist: true,
  facts: { state: "Delete" } as const,
};
const request = { driverName: "cosi.example.com", parameters: { tier: "hot" } };

function lifecycleOf(objects: BucketObjects, asked: CreateRequest = request): BucketLifecycle {
  return bucketLifecycle(ctx, objects, asked);
}

describe("the Kubernetes lifecycle of a bucket (objectstorage.k8s.io/v1alpha1)", function () {
  this.timeout(120_000);
  let kube: Cluster;
  let namespace: string;

  before(async () => {
    kube = await cluster();
    await installDefinitions(kube);
  });

  beforeEach(async () => {
    namespace = await newNamespace(kube);
  });

  it("adds the finalizer and records the bucket name before the call [OS1-036]", async () => {
    const objects = await claimedBucket(kube, namespace);
    const { earlierAttempt } = await lifecycleOf(objects).beforeCreate();
    assert.equal(earlierAttempt, false);
    assert.deepEqual(await finalizersOf(kube, bucketKind, objects.bucket), [finalizers.bucket]);
    assert.deepEqual(await statusOf(kube, bucketClaimKind, objects.claim), {
      bucketName: objects.bucket.name,
      bucketReady: false,
    });
    assert.equal(await statusOf(kube, bucketKind, objects.bucket), undefined);
  });

  it("detects a killed run's attempt by its annotation", async () => {
    const objects = await claimedBucket(kube, namespace);
    await lifecycleOf(objects).beforeCreate();
    assert.deepEqual(await lifecycleOf(objects).beforeCreate(), { earlierAttempt: true });
  });

  it("ignores and preserves the annotation of a call with different attributes [OS1-060]", async () => {
    const objects = await claimedBucket(kube, namespace);
    await lifecycleOf(objects).beforeCreate();
    for (const other of [
      { ...request, parameters: { tier: "cold" } },
      { ...request, driverName: "other.example.com" },
    ]) {
      const lifecycle = lifecycleOf(objects, other);
      assert.deepEqual(await lifecycle.beforeCreate(), { earlierAttempt: false });
      await lifecycle.failed({ mayExist: false, isFinal: true, reason: "refused" });
      assert.deepEqual(await lifecycle.beforeCreate(), { earlierAttempt: false });
    }
    assert.deepEqual(await lifecycleOf(objects).beforeCreate(), { earlierAttempt: true });
  });

  it("sets ready together with the bucket id, on the Bucket before the claim [OS1-024] [OS1-055]", async () => {
    const objects = await claimedBucket(kube, namespace);
    const lifecycle = lifecycleOf(objects);
    await lifecycle.beforeCreate();
    await kube.client.delete(bucketClaimKind, objects.claim);
    // With the claim deleted, the step after the Bucket update fails, which reveals the order.
    await assert.rejects(lifecycle.created({ bucketId: "id:/%=" }), /BucketClaim .*: 404/);
    assert.deepEqual(await statusOf(kube, bucketKind, objects.bucket), {
      bucketReady: true,
      bucketID: "id:/%=",
    });
  });

  it("removes the finalizer and annotation if nothing was created, and keeps both if the outcome is unknown", async () => {
    const objects = await claimedBucket(kube, namespace);
    const lifecycle = lifecycleOf(objects);
    await lifecycle.beforeCreate();
    await lifecycle.failed({ mayExist: true, isFinal: true, reason: "refused" });
    assert.deepEqual(await finalizersOf(kube, bucketKind, objects.bucket), [finalizers.bucket]);
    assert.deepEqual(await statusOf(kube, bucketKind, objects.bucket), { bucketReady: false });
    await lifecycle.failed({ mayExist: false, isFinal: true, reason: "refused" });
    const bucket = await kube.client.get(bucketKind, objects.bucket);
    assert.deepEqual(bucket?.metadata.finalizers ?? [], []);
    assert.equal(bucket?.metadata.annotations?.[createSentAnnotation], undefined);
  });

  it("leaves no finalizer behind when a step before the call fails", async () => {
    const objects = await claimedBucket(kube, namespace);
    const claim = { ...objects.claim, uid: "another" };
    const lifecycle = lifecycleOf({ ...objects, claim });
    await assert.rejects(lifecycle.beforeCreate(), errorWith("ForeignObject", "UID", "another is recorded"));
    assert.deepEqual(await finalizersOf(kube, bucketKind, objects.bucket), []);
    await lifecycleOf(objects).beforeCreate();
    await assert.rejects(lifecycle.beforeCreate());
    assert.deepEqual(await finalizersOf(kube, bucketKind, objects.bucket), [finalizers.bucket]);
  });

  it("does not delete a bucket that a foreign access uses, and names the access", async () => {
    const objects = await claimedBucket(kube, namespace);
    await accessTo(kube, objects, "ours");
    await lifecycleOf(objects).beforeDelete(goingBucket);
    await accessTo(kube, objects, "theirs", {});
    await assert.rejects(
      lifecycleOf(objects).beforeDelete(goingBucket),
      new RegExp(`\\[BucketInUse\\] The bucket .*BucketAccess ${namespace}/theirs`),
    );
  });

  it("does not delete a bucket when the API server is unavailable", async () => {
    const objects = await claimedBucket(kube, namespace);
    const [port = 0] = await freePorts(1);
    const gone = kube.kubeconfig.replace(/127\.0\.0\.1:\d+/, `127.0.0.1:${port}`);
    const lifecycle = lifecycleOf({ ...objects, kubernetes: { kubeconfig: gone } });
    await assert.rejects(
      lifecycle.beforeDelete(goingBucket),
      errorWith("KubernetesUnavailable", "ECONNREFUSED"),
    );
  });

  it("releases the Bucket object, and succeeds if it is already deleted", async () => {
    const objects = await claimedBucket(kube, namespace);
    const lifecycle = lifecycleOf(objects);
    await lifecycle.beforeCreate();
    await kube.client.delete(bucketKind, objects.bucket);
    await lifecycle.deleted();
    assert.equal(await kube.client.get(bucketKind, objects.bucket), undefined);
    await lifecycle.deleted();
  });

  it("detects and reverts manual edits", async () => {
    const objects = await claimedBucket(kube, namespace);
    const lifecycle = lifecycleOf(objects);
    await lifecycle.beforeCreate();
    await lifecycle.created({ bucketId: "id-1" });
    assert.deepEqual(await lifecycle.read({ bucketId: "id-1" }), { drift: [], notes: [] });
    await removeFinalizers(kube.client, bucketKind, objects.bucket, undefined, [finalizers.bucket]);
    await kube.client.patchStatus(bucketKind, objects.bucket, { bucketID: "other" });
    await kube.client.patchStatus(bucketClaimKind, objects.claim, { bucketReady: false });
    const { drift } = await lifecycle.read({ bucketId: "id-1" });
    assert.deepEqual(drift, [
      `Bucket's finalizer ${finalizers.bucket} is missing`,
      'Bucket\'s status.bucketID is "other"',
      "claim's status.bucketReady is not true",
    ]);
    await lifecycle.restore({ bucketId: "id-1" });
    assert.deepEqual(await lifecycle.read({ bucketId: "id-1" }), { drift: [], notes: [] });
  });

  it("detects that the claim was deleted or replaced", async () => {
    const objects = await claimedBucket(kube, namespace);
    const lifecycle = lifecycleOf(objects);
    await lifecycle.beforeCreate();
    await lifecycle.created({ bucketId: "id-1" });
    assert.equal((await lifecycle.read({ bucketId: "id-1" })).lostClaim, undefined);
    await kube.client.delete(bucketClaimKind, objects.claim);
    const lost = `BucketClaim ${namespace}/photos (UID ${objects.claim.uid})`;
    assert.equal((await lifecycle.read({ bucketId: "id-1" })).lostClaim, lost);
    await createOwned(kube, bucketClaimKind, { namespace, name: "photos", spec: { protocols: ["S3"] } });
    assert.equal((await lifecycle.read({ bucketId: "id-1" })).lostClaim, lost);
  });

  it("reports a terminating Bucket and how to proceed", async () => {
    const objects = await claimedBucket(kube, namespace);
    const lifecycle = lifecycleOf(objects);
    await lifecycle.beforeCreate();
    await lifecycle.created({ bucketId: "id-1" });
    await kube.client.delete(bucketKind, objects.bucket);
    const { notes } = await lifecycle.read({ bucketId: "id-1" });
    assert.equal(notes.length, 1);
    assert.match(
      notes[0]?.text ?? "",
      /terminating since .*To keep it.*`pulumi up --refresh`.*`pulumi destroy`/,
    );
    assert.match((await lifecycle.beforeCreate()).blocked ?? "", /\[ObjectTerminating\].*`pulumi destroy`/);
  });
});

describe("the Kubernetes lifecycle of an access (objectstorage.k8s.io/v1alpha1)", function () {
  this.timeout(120_000);
  const asked = { name: "ba", rotates: false };
  let kube: Cluster;
  let namespace: string;

  before(async () => {
    kube = await cluster();
    await installDefinitions(kube);
  });

  beforeEach(async () => {
    namespace = await newNamespace(kube);
  });

  async function readyBucket() {
    const objects = await claimedBucket(kube, namespace);
    await lifecycleOf(objects).beforeCreate();
    await lifecycleOf(objects).created({ bucketId: "id-1" });
    return objects;
  }

  it("adds both finalizers before the call [OS1-036]", async () => {
    const objects = await accessTo(kube, await readyBucket(), "rw");
    assert.deepEqual(await accessLifecycle(ctx, objects).beforeGrant(asked), {});
    assert.deepEqual(await finalizersOf(kube, bucketAccessKind, objects.access), [finalizers.access]);
    assert.deepEqual(await finalizersOf(kube, bucketKind, objects.bucket), [
      finalizers.bucket,
      finalizers.bucketInUse,
    ]);
  });

  it("rejects a foreign Secret before the grant and changes nothing [OS1-046]", async () => {
    const objects = await accessTo(kube, await readyBucket(), "rw");
    const secret = await kube.client.create(secretKind, {
      metadata: { namespace, name: objects.secretName },
    });
    await assert.rejects(
      accessLifecycle(ctx, objects).beforeGrant(asked),
      errorWith("ForeignObject", `Secret ${namespace}/rw-creds`, "BucketAccess rw"),
    );
    const after = await kube.client.get(secretKind, { namespace, name: objects.secretName });
    assert.equal(after?.metadata.resourceVersion, secret.metadata.resourceVersion);
    assert.deepEqual(await finalizersOf(kube, bucketAccessKind, objects.access), []);
  });

  it("grants nothing before claim and bucket are ready", async () => {
    const objects = await accessTo(kube, await claimedBucket(kube, namespace), "rw");
    await assert.rejects(
      accessLifecycle(ctx, objects).beforeGrant(asked),
      errorWith("BucketNotReady", /BucketClaim \S+ is not ready/),
    );
  });

  it("stores the account, but does not report access as granted before the Secret exists", async () => {
    const objects = await accessTo(kube, await readyBucket(), "rw");
    await accessLifecycle(ctx, objects).beforeGrant(asked);
    await accessLifecycle(ctx, objects).granted({
      name: "ba",
      accountId: "account",
      bucketId: objects.bucket.name,
    });
    assert.deepEqual(await statusOf(kube, bucketAccessKind, objects.access), {
      accountID: "account",
      accessGranted: false,
    });
  });

  it("finds a killed run's account until it is revoked", async () => {
    const objects = await accessTo(kube, await readyBucket(), "rw");
    const lifecycle = accessLifecycle(ctx, objects);
    await lifecycle.beforeGrant(asked);
    await lifecycle.granted({ name: "ba", accountId: "account", bucketId: objects.bucket.name });
    assert.deepEqual(await lifecycle.beforeGrant(asked), { recordedAccountId: "account" });
    await lifecycle.revoked({ name: "ba", accountId: "account" });
    assert.deepEqual(await lifecycle.beforeGrant(asked), {});
  });

  it("releases the Bucket only with the last access", async () => {
    const bucket = await readyBucket();
    const first = await accessTo(kube, bucket, "first");
    const second = await accessTo(kube, bucket, "second");
    for (const objects of [first, second]) await accessLifecycle(ctx, objects).beforeGrant(asked);
    await accessLifecycle(ctx, first).revoked({ name: "ba", accountId: "account" });
    assert.deepEqual(await finalizersOf(kube, bucketAccessKind, first.access), []);
    assert.ok((await finalizersOf(kube, bucketKind, bucket.bucket))?.includes(finalizers.bucketInUse));
    await accessLifecycle(ctx, second).revoked({ name: "ba", accountId: "account" });
    assert.deepEqual(await finalizersOf(kube, bucketKind, bucket.bucket), [finalizers.bucket]);
  });

  it("releases the Bucket when the last two accesses are revoked concurrently", async () => {
    const bucket = await readyBucket();
    const all = await Promise.all(["a", "b", "c", "d"].map((name) => accessTo(kube, bucket, name)));
    await Promise.all(all.map((objects) => accessLifecycle(ctx, objects).beforeGrant(asked)));
    await Promise.all(
      all.map((objects) => accessLifecycle(ctx, objects).revoked({ name: "ba", accountId: "account" })),
    );
    assert.deepEqual(await finalizersOf(kube, bucketKind, bucket.bucket), [finalizers.bucket]);
  });

  it("leaves no finalizer if nothing was granted", async () => {
    const objects = await accessTo(kube, await readyBucket(), "rw");
    const lifecycle = accessLifecycle(ctx, objects);
    await lifecycle.beforeGrant(asked);
    await lifecycle.failed({ name: "ba", mayExist: false, isFinal: true, reason: "refused" });
    assert.deepEqual(await finalizersOf(kube, bucketAccessKind, objects.access), []);
    assert.deepEqual(await finalizersOf(kube, bucketKind, objects.bucket), [finalizers.bucket]);
  });

  it("revokes although the objects are gone", async () => {
    const bucket = await readyBucket();
    const objects = await accessTo(kube, bucket, "rw");
    const lifecycle = accessLifecycle(ctx, objects);
    await lifecycle.beforeGrant(asked);
    await removeFinalizers(kube.client, bucketAccessKind, objects.access, undefined, [finalizers.access]);
    await kube.client.delete(bucketAccessKind, objects.access);
    await lifecycle.beforeRevoke({ name: "ba", accountId: "account", containsCredentials: () => false });
    await lifecycle.revoked({ name: "ba", accountId: "account" });
    assert.deepEqual(await finalizersOf(kube, bucketKind, objects.bucket), [finalizers.bucket]);
  });

  it("detects and reverts manual edits", async () => {
    const objects = await accessTo(kube, await readyBucket(), "rw");
    const lifecycle = accessLifecycle(ctx, objects);
    await lifecycle.beforeGrant(asked);
    await lifecycle.granted({ name: "ba", accountId: "account", bucketId: objects.bucket.name });
    await removeFinalizers(kube.client, bucketAccessKind, objects.access, undefined, [finalizers.access]);
    await removeFinalizers(kube.client, bucketKind, objects.bucket, undefined, [finalizers.bucketInUse]);
    await kube.client.patchStatus(bucketAccessKind, objects.access, { accountID: "other" });
    const { drift } = await lifecycle.read({ name: "ba", accountId: "account" });
    assert.deepEqual(drift, [
      'BucketAccess\'s status.accountID is "other"',
      `BucketAccess's finalizer ${finalizers.access} is missing`,
      `Bucket's finalizer ${finalizers.bucketInUse} is missing`,
    ]);
    await lifecycle.restore({ name: "ba", accountId: "account" });
    assert.deepEqual(await lifecycle.read({ name: "ba", accountId: "account" }), { drift: [], notes: [] });
  });
});
