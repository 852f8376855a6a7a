import assert from "node:assert/strict";
import * as fs from "node:fs";
import { status } from "@grpc/grpc-js";
import { createSentAnnotation, revokeSentAnnotation } from "../../../provider/lifecycle/pending-operation";
import { errorWith } from "../../support/errors";
import { bucketAccessProvider as accessProvider, bucketProvider } from "../../support/providers";
import type { KubernetesKind, ObjectReference } from "../../../provider/kubernetes/object";
import { accountsOf } from "../../../provider/lifecycle/account-record";
import { bucketAccessKind, bucketKind } from "../../../provider/models/objectstorage-v1alpha1/kinds";
import { accessLifecycle } from "../../../provider/resources/model-registry";
import { ClusterProxy } from "../../support/faults/cluster-proxy";
import { allAttempts, loseResponse } from "../../support/faults/lost-response";
import { Lifecycle, type Properties } from "../../support/lifecycle";
import { beginRun, closeConnections, ctx } from "../../support/run";
import { driverReference } from "../../support/settings";
import { StrictDriver } from "../../support/strict-driver";
import { cluster, newNamespace, stackId, type Cluster } from "../../support/kubernetes/shared-cluster";
import {
  accessTo,
  claimedBucket,
  installDefinitions,
  statusOf,
} from "../../support/models/objectstorage/objects";

const absent = { code: status.NOT_FOUND, message: "no secret of the administrator" };
const markOfRevoke = /^PATCH \S+\/bucketaccesses\/\S+ .*revoke-sent":"true"/;

/** The write is retried after a lost response and finds its own annotation, although no driver call was sent. */
describe("a pending-operation annotation whose write response was lost (objectstorage.k8s.io/v1alpha1)", function () {
  this.timeout(120_000);
  const bucket = new Lifecycle(bucketProvider);
  const access = new Lifecycle(accessProvider);
  let kube: Cluster;
  let proxy: ClusterProxy;
  let driver: StrictDriver;
  let objects: Awaited<ReturnType<typeof claimedBucket>>;
  let ofBucket: Properties;

  before(async () => {
    kube = await cluster();
    await installDefinitions(kube);
    proxy = await ClusterProxy.start(kube);
  });

  beforeEach(async () => {
    beginRun();
    driver = await new StrictDriver().start();
    driver.refusesKnownNames = true;
    const kubernetes = { kubeconfig: fs.readFileSync(proxy.api.kubeconfig, "utf8"), stackId };
    objects = { ...(await claimedBucket(kube, await newNamespace(kube))), kubernetes };
    ofBucket = {
      driver: driverReference(driver.fake.endpoint),
      logicalName: "photos",
      name: objects.bucket.name,
      deletionPolicy: "Delete",
      objects,
    };
  });

  afterEach(async () => {
    proxy.api.at = () => undefined;
    await closeConnections();
    driver.fake.stop();
  });

  after(() => proxy.stop());

  async function newAccess() {
    return { ...(await accessTo(kube, objects, "rw")), kubernetes: objects.kubernetes };
  }

  /** A bucket and an access, as the components declare them. */
  async function granted(): Promise<{ outputs: Properties; reference: ObjectReference }> {
    await bucket.create(ofBucket);
    const about = await newAccess();
    const { driver: reference, name } = ofBucket;
    const { outputs } = await access.create({
      driver: reference,
      logicalName: "rw",
      name: `ba-${about.access.uid}`,
      bucketName: name,
      bucketId: name,
      objects: about,
    });
    beginRun();
    return { outputs, reference: about.access };
  }

  async function isMarked(
    kind: KubernetesKind,
    reference: ObjectReference,
    annotation: string,
  ): Promise<boolean> {
    const found = await kube.client.get(kind, reference);
    return found?.metadata.annotations?.[annotation] !== undefined;
  }

  it("does not suppress NOT_FOUND on revoke, and is removed [GRPC-075] [OS1-071]", async () => {
    const { outputs, reference } = await granted();
    driver.answer("revoke", absent);
    const assertLostAndRestore = loseResponse(proxy.api, markOfRevoke);
    await assert.rejects(
      access.delete(outputs),
      errorWith("RevokeNotFound", /no secret.*\n\w+: NOT_FOUND/, "revokeNotFound"),
    );
    assertLostAndRestore();
    assert.ok(!(await isMarked(bucketAccessKind, reference, revokeSentAnnotation)));
  });

  it("aborts the revoke if every response is lost, and is not trusted by the next run [GRPC-075]", async () => {
    const { outputs, reference } = await granted();
    const assertLostAndRestore = loseResponse(proxy.api, markOfRevoke, allAttempts);
    await assert.rejects(access.delete(outputs), errorWith("KubernetesUnavailable", "500 InternalError"));
    assertLostAndRestore();
    assert.deepEqual(driver.rpcs(), ["Create", "Grant"]);
    assert.ok(!(await isMarked(bucketAccessKind, reference, revokeSentAnnotation)));
    beginRun();
    driver.answer("revoke", absent);
    await assert.rejects(access.delete(outputs), errorWith("RevokeNotFound", /no secret.*\n\w+: NOT_FOUND/));
  });

  it("does not suppress ALREADY_EXISTS on create, and is removed [OS1-060]", async () => {
    driver.buckets.set(objects.bucket.name, "of somebody else");
    const assertLostAndRestore = loseResponse(proxy.api, /^PATCH \S+\/buckets\/\S+ .*create-sent":"/);
    await assert.rejects(
      bucket.create(ofBucket),
      errorWith("BucketAlreadyExists", "ALREADY_EXISTS", "static Bucket", "existingBucketId"),
    );
    assertLostAndRestore();
    assert.ok(!(await isMarked(bucketKind, objects.bucket, createSentAnnotation)));
  });

  describe("in the rotation record", () => {
    const recordOfAccounts = /^PATCH \S+\/bucketaccesses\/\S+ .*cosi\/accounts"/;
    const asked = { name: "ba", rotates: true };
    const key = { name: "ba", accountId: "account", containsCredentials: () => false };

    it("does not count as an earlier grant attempt", async () => {
      await bucket.create(ofBucket);
      const lifecycle = accessLifecycle(ctx, await newAccess());
      const assertLostAndRestore = loseResponse(proxy.api, recordOfAccounts);
      assert.deepEqual(await lifecycle.beforeGrant(asked), {});
      assertLostAndRestore();
      assert.deepEqual(await lifecycle.beforeGrant(asked), { earlierAttempt: true });
    });

    it("restores a re-requested account to active if the driver rejects the grant", async () => {
      await bucket.create(ofBucket);
      const about = await newAccess();
      const lifecycle = accessLifecycle(ctx, about);
      await lifecycle.beforeGrant(asked);
      await lifecycle.granted({ name: "ba", accountId: "account", bucketId: objects.bucket.name });
      const assertLostAndRestore = loseResponse(proxy.api, recordOfAccounts);
      await lifecycle.beforeGrant({ ...asked, inState: "ba" });
      assertLostAndRestore();
      await lifecycle.failed({ name: "ba", mayExist: false, isFinal: true, reason: "refused" });
      const after = await kube.client.get(bucketAccessKind, about.access);
      const records = after === undefined ? [] : accountsOf(after);
      assert.deepEqual(
        records.map(({ name, account, state }) => ({ name, account, state })),
        [{ name: "ba", account: "account", state: "active" }],
      );
    });

    it("keeps the retiring account active if the driver rejects its replacement", async () => {
      await bucket.create(ofBucket);
      const about = await newAccess();
      const lifecycle = accessLifecycle(ctx, about);
      await lifecycle.beforeGrant(asked);
      await lifecycle.granted({ name: "ba", accountId: "account", bucketId: objects.bucket.name });
      const replaced = { name: "ba", accountId: "account" };
      await lifecycle.beforeGrant({ name: "ba-2", rotates: true, inState: "ba", replaced });
      const assertLostAndRestore = loseResponse(proxy.api, recordOfAccounts);
      await lifecycle.failed({ name: "ba-2", mayExist: false, isFinal: true, reason: "refused" });
      assertLostAndRestore();
      assert.deepEqual(await statusOf(kube, bucketAccessKind, about.access), {
        accountID: "account",
        accessGranted: true,
      });
    });

    it("is removed from an old account if every response is lost and no revoke is sent", async () => {
      await bucket.create(ofBucket);
      const lifecycle = accessLifecycle(ctx, await newAccess());
      await lifecycle.beforeGrant(asked);
      await lifecycle.granted({ name: "ba", accountId: "account", bucketId: objects.bucket.name });
      const replaced = { name: "ba", accountId: "account" };
      await lifecycle.beforeGrant({ name: "ba-2", rotates: true, inState: "ba", replaced });
      await lifecycle.granted({ name: "ba-2", accountId: "account-2", bucketId: objects.bucket.name });
      const assertLostAndRestore = loseResponse(proxy.api, recordOfAccounts, allAttempts);
      await assert.rejects(
        lifecycle.beforeRevoke(key),
        errorWith("KubernetesUnavailable", "500 InternalError"),
      );
      assertLostAndRestore();
      assert.deepEqual(await lifecycle.beforeRevoke(key), { earlierAttempt: false });
    });
  });
});
