import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import { removeFinalizers } from "../../../provider/kubernetes/finalizers";
import { revokeSentAnnotation } from "../../../provider/lifecycle/pending-operation";
import { bucketAccessKind, finalizers } from "../../../provider/models/objectstorage-v1alpha1/kinds";
import { assertCode, errorWith } from "../../support/errors";
import { failedResource, Lifecycle, printed, wire, type Properties } from "../../support/lifecycle";
import { beginRun, closeConnections } from "../../support/run";
import { driverReference } from "../../support/settings";
import { lostResponse, StrictDriver } from "../../support/strict-driver";
import { cluster, newNamespace, type Cluster } from "../../support/kubernetes/shared-cluster";
import {
  accessTo,
  claimedBucket,
  installDefinitions,
  statusOf,
} from "../../support/models/objectstorage/objects";
import { bucketAccessProvider as accessProvider, bucketProvider } from "../../support/providers";

/** A killed run leaves no state entry for its operation in progress, so the next run relies on the objects. */
describe("recovery from the annotations of a killed run (objectstorage.k8s.io/v1alpha1)", function () {
  this.timeout(120_000);
  const bucket = new Lifecycle(bucketProvider);
  const access = new Lifecycle(accessProvider);
  let kube: Cluster;
  let driver: StrictDriver;
  let objects: Awaited<ReturnType<typeof claimedBucket>>;
  let ofBucket: Properties;

  before(async () => {
    kube = await cluster();
    await installDefinitions(kube);
  });

  beforeEach(async () => {
    beginRun();
    driver = await new StrictDriver().start();
    driver.refusesKnownNames = true;
    objects = await claimedBucket(kube, await newNamespace(kube));
    ofBucket = {
      // One attempt per call, so a lost response leaves the outcome unknown.
      driver: driverReference(driver.fake.endpoint, { retryBudgetSeconds: 0.001 }),
      logicalName: "photos",
      name: objects.bucket.name,
      deletionPolicy: "Delete",
      objects,
    };
  });

  afterEach(async () => {
    await closeConnections();
    driver.fake.stop();
  });

  /** A bucket and an access, as the components declare them. */
  async function granted(): Promise<{ news: Properties; outputs: Properties; about: AccessReference }> {
    await bucket.create(ofBucket);
    const about = await accessTo(kube, objects, "rw");
    const { driver: reference, name } = ofBucket;
    const bucketRef = { bucketName: name, bucketId: name };
    const account = `ba-${about.access.uid}`;
    const news = { driver: reference, logicalName: "rw", name: account, ...bucketRef, objects: about };
    return { news, about, outputs: (await access.create(news)).outputs };
  }

  type AccessReference = Awaited<ReturnType<typeof accessTo>>;

  async function isMarked({ access: reference }: AccessReference): Promise<boolean> {
    const found = await kube.client.get(bucketAccessKind, reference);
    return found?.metadata.annotations?.[revokeSentAnnotation] !== undefined;
  }

  it("treats ALREADY_EXISTS as success if the create was sent before [GRPC-039] [OS1-060]", async () => {
    driver.answer("create", lostResponse);
    await failedResource(bucket.create(ofBucket));
    beginRun();
    let outputs: Properties = {};
    const lines = await printed(async () => ({ outputs } = await bucket.create(ofBucket)));
    assert.equal(outputs["bucketId"], objects.bucket.name);
    assert.match(lines.join(), /^warning: bucket bucket-[\w-]+: .*response was lost/);
    assert.deepEqual(driver.rpcs(), ["Create", "Create"]);
    beginRun();
    await bucket.delete(outputs);
    assert.equal(driver.buckets.size, 0);
  });

  it("treats ALREADY_EXISTS on a first attempt as an error, and leaves no annotation to mislead a later run [OS1-060]", async () => {
    driver.buckets.set(objects.bucket.name, "of somebody else");
    for (let run = 0; run < 2; run += 1) {
      beginRun();
      await assert.rejects(
        bucket.create(ofBucket),
        errorWith("BucketAlreadyExists", "ALREADY_EXISTS", "static Bucket", "existingBucketId"),
      );
    }
    assert.deepEqual(driver.rpcs(), ["Create", "Create"]);
  });

  it("treats NOT_FOUND as success, with a warning, if the revoke was sent before [GRPC-039] [OS1-071]", async () => {
    const { outputs, about } = await granted();
    driver.answer("revoke", lostResponse);
    beginRun();
    await assert.rejects(
      access.delete(outputs),
      errorWith("DriverCallFailed", /reply lost.*\n\w+: UNAVAILABLE/),
    );
    assert.equal(driver.accounts.size, 0);
    assert.ok(await isMarked(about));
    beginRun();
    const lines = await printed(() => access.delete(outputs));
    assert.equal(lines.length, 1);
    assert.match(lines[0] ?? "", /^warning: access ba-[\w-]+: .*already gone/);
    assert.ok(!(await isMarked(about)));
  });

  it("treats NOT_FOUND as an error if the driver rejected or never received the earlier revoke", async () => {
    const { outputs, about } = await granted();
    const denied = { code: status.PERMISSION_DENIED, message: "no" };
    const absent = { code: status.NOT_FOUND, message: "no secret of the administrator" };
    driver.answer("revoke", denied, absent, absent);
    for (const text of [
      /\] no\. .*\n\w+: PERMISSION_DENIED/,
      /no secret.*revokeNotFound.*\n\w+: NOT_FOUND/,
      /no secret.*\n\w+: NOT_FOUND/,
    ]) {
      beginRun();
      await assert.rejects(access.delete(outputs), text);
      assert.ok(!(await isMarked(about)));
    }
  });

  it("revokes the account whose credentials were lost, then grants one valid key [GRPC-055]", async () => {
    const { news, about } = await granted();
    const { access: reference } = about;
    // Killed before the state was written, so the outputs are lost.
    beginRun();
    driver.refusesKnownNames = false;
    const { outputs } = await access.create(news);
    assert.deepEqual(driver.rpcs(), ["Create", "Grant", "Revoke", "Grant"]);
    assert.deepEqual([...driver.accounts.keys()], [outputs["accountId"]]);
    assert.equal(outputs["accessKeyId"], "AK-2");
    assert.deepEqual(await statusOf(kube, bucketAccessKind, reference), {
      accountID: outputs["accountId"],
      accessGranted: false,
    });
    assert.ok(!(await isMarked(about)), "the new account is none that a revoke was sent for");
  });

  it("grants one valid key once a lost account that cannot be revoked is deleted in the store [GRPC-055]", async () => {
    const { news } = await granted();
    beginRun();
    driver.answer("revoke", { code: status.FAILED_PRECONDITION, message: "it belongs to another bucket" });
    const error = await failedResource(access.create(news));
    assertCode(
      error,
      "GrantUnconfirmed",
      /another bucket.*delete the account in the store and run pulumi up/,
    );
    driver.accounts.clear();
    beginRun();
    // This driver reports a deleted account as NOT_FOUND.
    const update = (more = {}) => access.update(wire(error.properties), { ...news, ...more });
    await assert.rejects(update(), errorWith("RevokeNotFound", 'set revokeNotFound to "ignore"'));
    beginRun();
    const outputs = await update({ revokeNotFound: "ignore" });
    assert.deepEqual([...driver.accounts.keys()], [outputs["accountId"]]);
    assert.equal(outputs["accessKeyId"], "AK-2");
  });

  it("forgets an account that was revoked before a failed grant, so it is not revoked twice [GRPC-055]", async () => {
    const denied = { code: status.PERMISSION_DENIED, message: "no" };
    const { news, outputs, about } = await granted();
    driver.refusesKnownNames = false;
    const attempts = [
      // Killed before the state was written, and an account that the state holds without credentials.
      () =>
        assert.rejects(
          access.create(news),
          errorWith("DriverCallFailed", /\] no\. .*\n\w+: PERMISSION_DENIED/),
        ),
      () => failedResource(access.update({ ...outputs, granted: null }, news)),
    ];
    for (const attempt of attempts) {
      const before = driver.rpcs().length;
      beginRun();
      driver.answer("grant", denied);
      await attempt();
      assert.deepEqual(await statusOf(kube, bucketAccessKind, about.access), { accessGranted: false });
      driver.accounts.clear();
      beginRun();
      await access.create(news);
      assert.deepEqual(driver.rpcs().slice(before), ["Revoke", "Grant", "Grant"]);
    }
  });

  it("keeps an access whose objects could not be written after the grant, and revokes it on delete [GRPC-055]", async () => {
    await bucket.create(ofBucket);
    const about = await accessTo(kube, objects, "rw");
    const { driver: reference, name } = ofBucket;
    const news = { driver: reference, logicalName: "rw", bucketName: name, bucketId: name, objects: about };
    driver.beforeResponse = async (rpc) => {
      if (rpc !== "grant") return;
      await removeFinalizers(kube.client, bucketAccessKind, about.access, undefined, [finalizers.access]);
      await kube.client.delete(bucketAccessKind, about.access);
    };
    const failed = await failedResource(access.create(news));
    assertCode(failed.message, "KubernetesRejected", "is granted", "not be written");
    beginRun();
    await access.delete(wire(failed.properties));
    assert.deepEqual(driver.rpcs(), ["Create", "Grant", "Revoke"]);
    assert.equal(driver.accounts.size, 0);
  });
});
