import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import { assertCode, errorWith } from "../../support/errors";
import { bucketAccessProvider as accessProvider, bucketProvider } from "../../support/providers";
import {
  bucketAccessKind,
  bucketKind,
  finalizers,
} from "../../../provider/models/objectstorage-v1alpha1/kinds";
import { freePorts } from "../../../tools/local/free-ports";
import { Lifecycle, printed, type Properties } from "../../support/lifecycle";
import { beginRun, closeConnections } from "../../support/run";
import { driverReference } from "../../support/settings";
import { forceDelete } from "../../support/kubernetes/manual-changes";
import { StoringDriver } from "../../support/models/objectstorage/storing-driver";
import { cluster, newNamespace, type Cluster } from "../../support/kubernetes/shared-cluster";
import {
  accessTo,
  claimedBucket,
  createOwned,
  finalizersOf,
  installDefinitions,
  statusOf,
} from "../../support/models/objectstorage/objects";

const notFound = { code: status.NOT_FOUND, message: "no such thing" };

describe("delete and revoke failures, on a real API server", function () {
  this.timeout(120_000);
  const bucketLife = new Lifecycle(bucketProvider);
  const accessLife = new Lifecycle(accessProvider);
  let kube: Cluster;
  let driver: StoringDriver;
  let objects: Awaited<ReturnType<typeof claimedBucket>>;
  let bucketInputs: (changes?: Properties) => Properties;

  before(async () => {
    kube = await cluster();
    await installDefinitions(kube);
  });

  beforeEach(async () => {
    beginRun();
    driver = await new StoringDriver().start();
    driver.bucketIdOf = (name) => `store:/${name}`;
    objects = await claimedBucket(kube, await newNamespace(kube));
    bucketInputs = (changes = {}) => ({
      driver: driverReference(driver.fake.endpoint),
      logicalName: "photos",
      name: objects.bucket.name,
      deletionPolicy: "Delete",
      objects,
      ...changes,
    });
  });

  afterEach(async () => {
    await closeConnections();
    driver.fake.stop();
  });

  /** An existing bucket, as a later run sees it. */
  async function createBucket(changes?: Properties): Promise<Properties> {
    const { outputs } = await bucketLife.create(bucketInputs(changes));
    beginRun();
    return outputs;
  }

  /** A granted access to the bucket, as a later run sees it. */
  async function grantedAccess(changes: Properties = {}) {
    const bucket = await createBucket();
    const around = await accessTo(kube, objects, "rw");
    const { outputs } = await accessLife.create({
      driver: bucket["driver"],
      logicalName: "photos-rw",
      name: `ba-${around.access.uid}`,
      bucketName: bucket["name"],
      bucketId: bucket["bucketId"],
      objects: around,
      ...changes,
    });
    beginRun();
    return { outputs, around };
  }

  describe("NOT_FOUND", () => {
    it("on delete counts as success, with a warning [OS1-071] [CASE-P03]", async () => {
      const bucket = await createBucket();
      driver.reject("delete", notFound);
      const lines = await printed(() => bucketLife.delete(bucket));
      assert.match(
        lines.join("\n"),
        new RegExp(`^warning: bucket ${objects.bucket.name}: .*NOT_FOUND.*deleted$`),
      );
      assert.deepEqual(await finalizersOf(kube, bucketKind, objects.bucket), []);
    });

    it("on revoke is an error that keeps the account and finalizers, and explains how to proceed [OS1-071]", async () => {
      const { outputs, around } = await grantedAccess();
      driver.reject("revoke", notFound);
      await assert.rejects(
        accessLife.delete(outputs),
        errorWith(
          "RevokeNotFound",
          /no such thing.*\nDriverRevokeBucketAccess: NOT_FOUND/,
          'revokeNotFound to "ignore"',
          "PULUMI_COSI_REVOKE_NOT_FOUND=ignore",
        ),
      );
      assert.deepEqual(await finalizersOf(kube, bucketAccessKind, around.access), [finalizers.access]);
      assert.deepEqual(await statusOf(kube, bucketAccessKind, around.access), {
        accessGranted: false,
        accountID: outputs["accountId"],
      });
    });

    it("on revoke is a warning if the program allows it [OS1-071]", async () => {
      const { outputs, around } = await grantedAccess({ revokeNotFound: "ignore" });
      driver.reject("revoke", notFound);
      const lines = await printed(() => accessLife.delete(outputs));
      assert.match(lines.join("\n"), /^warning: access ba-\S+: .*NOT_FOUND.*ignored/);
      assert.deepEqual(await finalizersOf(kube, bucketAccessKind, around.access), []);
    });

    it("on revoke counts as success after an attempt with no response [OS1-071]", async () => {
      const { outputs, around } = await grantedAccess();
      driver.reject("revoke", { code: status.DEADLINE_EXCEEDED, message: "too late" }, notFound);
      await accessLife.delete(outputs);
      assert.equal(driver.requests().revoke.length, 2);
      assert.deepEqual(await finalizersOf(kube, bucketAccessKind, around.access), []);
    });
  });

  it("FAILED_PRECONDITION is reported with the bucket id, and the Bucket object is kept [OS1-075]", async () => {
    const bucket = await createBucket();
    driver.reject("delete", { code: status.FAILED_PRECONDITION, message: "it is not empty" });
    await assert.rejects(bucketLife.delete(bucket), (error: Error) => {
      assertCode(
        error.message,
        "DriverCallFailed",
        /it is not empty.*\nDriverDeleteBucket: FAILED_PRECONDITION \[/,
      );
      assert.ok(error.message.includes(`store:/${objects.bucket.name}`), error.message);
      return true;
    });
    assert.deepEqual(await finalizersOf(kube, bucketKind, objects.bucket), [finalizers.bucket]);
    await bucketLife.delete(bucket);
    assert.deepEqual(await finalizersOf(kube, bucketKind, objects.bucket), []);
    assert.equal(driver.requests().delete.length, 2);
  });

  it("nothing is revoked or deleted while the API server is down [OS1-072]", async () => {
    const { outputs, around } = await grantedAccess();
    const [port = 0] = await freePorts(1);
    const kubernetes = { kubeconfig: kube.kubeconfig.replace(/127\.0\.0\.1:\d+/, `127.0.0.1:${port}`) };
    driver.fake.calls.length = 0;
    const unreachable = errorWith("KubernetesUnavailable", "ECONNREFUSED");
    await assert.rejects(accessLife.delete({ ...outputs, objects: { ...around, kubernetes } }), unreachable);
    const bucket = bucketInputs({ objects: { ...objects, kubernetes } });
    await assert.rejects(bucketLife.delete({ ...outputs, ...bucket, onDelete: "" }), unreachable);
    assert.deepEqual(driver.rpcs(), []);
  });

  it("a foreign access blocks deletion of the objects even under Retain [OS1-072]", async () => {
    const bucket = await createBucket({ deletionPolicy: "Retain" });
    await accessTo(kube, objects, "theirs", {});
    await assert.rejects(
      bucketLife.delete(bucket),
      new RegExp(`\\[BucketInUse\\].*BucketAccess ${objects.claim.namespace}/theirs`),
    );
    assert.deepEqual(await finalizersOf(kube, bucketKind, objects.bucket), [finalizers.bucket]);
  });

  describe("a foreign object with the name of a deleted object", () => {
    it("blocks the revoke and is left unchanged", async () => {
      const { outputs, around } = await grantedAccess();
      const { access, secretName, claim } = around;
      await forceDelete(kube.client, bucketAccessKind, access);
      const theirs = await createOwned(kube, bucketAccessKind, {
        namespace: access.namespace,
        name: access.name,
        spec: { bucketClaimName: claim.name, bucketAccessClassName: "x", credentialsSecretName: secretName },
        annotations: {},
      });
      const objectsOfState = { ...around, owner: objects.owner };
      await assert.rejects(
        accessLife.delete({ ...outputs, objects: objectsOfState }),
        errorWith("ForeignObject", `BucketAccess ${access.namespace}/rw was replaced`),
      );
      assert.deepEqual(driver.requests().revoke, []);
      assert.deepEqual(await kube.client.get(bucketAccessKind, access), theirs);
    });

    it("blocks the delete and is left unchanged", async () => {
      const bucket = await createBucket();
      await forceDelete(kube.client, bucketKind, objects.bucket);
      const spec = { driverName: "x", bucketClassName: "x", protocols: ["S3"], bucketClaim: {} };
      const { name } = objects.bucket;
      const theirs = await createOwned(kube, bucketKind, { name, spec, annotations: {} });
      await assert.rejects(
        bucketLife.delete(bucket),
        errorWith("ForeignObject", `Bucket ${name} was replaced`),
      );
      assert.deepEqual(driver.requests().delete, []);
      assert.deepEqual(await kube.client.get(bucketKind, { name }), theirs);
    });
  });
});
