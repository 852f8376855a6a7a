import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import { hasAnnotation } from "../../../../provider/kubernetes/object";
import { bucketKind } from "../../../../provider/models/objectstorage-v1alpha1/kinds";
import { createProvider as secretProvider } from "../../../../provider/resources/kubernetes/app-secret";
import { assertCode, errorWith } from "../../../support/errors";
import { assertSucceeded } from "../../../support/program-stack";
import { Lifecycle } from "../../../support/lifecycle";
import { ClaimHarness, specOf } from "../../../support/models/objectbucket/claim-harness";
import { bucketAccessProvider, bucketProvider } from "../../../support/providers";
import { beginRun, closeConnections, ctx, inCurrentRun } from "../../../support/run";
import { driverReference } from "../../../support/settings";

describe("a fake driver that reads the Bucket object on revoke and delete", () => {
  const ceph = "rook.ceph.objectstorage.k8s.io";
  let harness: ClaimHarness;
  /** The RPC and the parameters that the driver found. */
  let reads: [string, unknown][];

  const bucketObject = (name: string) => harness.cluster.client.get(bucketKind, { name });

  function driverNamed(driverName: string) {
    harness.driver.name = driverName;
    return { driver: { driverName, retryBudgetSeconds: 0.05 } };
  }

  async function assertAllDeleted(): Promise<void> {
    const { driver, cluster } = harness;
    assert.deepEqual([driver.liveKeys(), [...driver.buckets.keys()]], [[], []]);
    const objects = await cluster.client.list(bucketKind);
    assert.deepEqual(
      objects.filter((object) => hasAnnotation(object, "pulumi-cosi/temporary-mirror")),
      [],
    );
  }

  beforeEach(async () => {
    beginRun();
    harness = await ClaimHarness.start();
    reads = [];
    harness.driver.on("received", async (call) => {
      if (call.rpc !== "revoke" && call.rpc !== "delete") return undefined;
      const found = await bucketObject(call.request.bucketId);
      if (found === undefined) return { code: status.INTERNAL, message: "failed to get bucket" };
      reads.push([call.rpc, specOf(found)["parameters"]]);
      return undefined;
    });
  });

  afterEach(async () => {
    delete process.env["PULUMI_COSI_BUCKET_MIRROR"];
    await closeConnections();
    await harness.stop();
  });

  for (const driverName of [ceph, "cosi.scality.com"]) {
    it(`needs no option if it is named ${driverName}`, async () => {
      const stack = await harness.stack("photos", driverNamed(driverName));
      assertSucceeded(await stack.up());
      assertSucceeded(await stack.destroy());
      assert.deepEqual(reads, [
        ["revoke", { tier: "gold" }],
        ["delete", { tier: "gold" }],
      ]);
      await assertAllDeleted();
    });
  }

  it("fails under another name with advice that works, without replacing the bucket", async () => {
    const options = driverNamed("other.example.com");
    const stack = await harness.stack("photos", options);
    assertSucceeded(await stack.up());
    assertCode((await stack.destroy()).message, "DriverCallFailed", "bucketMirror: true");
    stack.edit({ ...options, claim: { bucketMirror: true } });
    assertSucceeded(await stack.up());
    assert.ok(!harness.driver.rpcs().includes("delete"));
    assertSucceeded(await stack.destroy());
    await assertAllDeleted();
  });

  it("gets the object through the environment variable, without an update", async () => {
    const stack = await harness.stack("photos", driverNamed("other.example.com"));
    assertSucceeded(await stack.up());
    assertCode((await stack.destroy()).message, "DriverCallFailed", "PULUMI_COSI_BUCKET_MIRROR=1");
    process.env["PULUMI_COSI_BUCKET_MIRROR"] = "1";
    assertSucceeded(await stack.destroy());
    await assertAllDeleted();
  });

  it("revokes claims that share a bucket, and leaves an existing Bucket object unchanged", async () => {
    const name = `archive-${harness.namespace}`;
    const storageClass = { reclaimPolicy: "Retain", parameters: { bucketName: name } } as const;
    const first = await harness.stack("first", { ...driverNamed(ceph), storageClass });
    const second = await harness.stack("second", { ...driverNamed(ceph), storageClass });
    assertSucceeded(await first.up());
    assertSucceeded(await second.up());
    assertSucceeded(await first.destroy());
    const { client } = harness.cluster;
    const spec = { driverName: ceph, bucketClassName: "", bucketClaim: {}, protocols: ["S3"] };
    const existing = await client.create(bucketKind, { metadata: { name }, spec });
    assertSucceeded(await second.destroy());
    assert.deepEqual(await bucketObject(name), existing);
    await assertAllDeleted();
    await client.delete(bucketKind, { name });
  });

  describe("with an AppBucket", () => {
    const [bucket, access, secret] = [bucketProvider, bucketAccessProvider, inCurrentRun(secretProvider)].map(
      (provider) => new Lifecycle(provider),
    ) as [Lifecycle, Lifecycle, Lifecycle];
    const resource = "cosi:index:AppBucket::photos";

    /** The state has nothing that earlier releases did not store. */
    async function create(driverName: string) {
      const driver = driverReference(harness.driver.fake.endpoint, driverNamed(driverName).driver);
      const { kubeconfig } = harness.cluster.target;
      const common = { driver, logicalName: "photos", parent: `urn:pulumi:prod::shop::${resource}` };
      const { id, outputs: ofBucket } = await bucket.create({
        ...common,
        deletionPolicy: "Delete",
        parameters: { tier: "gold" },
      });
      const accessInputs = {
        ...common,
        bucketName: id,
        bucketId: ofBucket["bucketId"],
        parameters: { user: "app" },
        rotation: { trigger: 1 },
      };
      const { outputs: ofAccess } = await access.create(accessInputs);
      const { outputs: ofSecret } = await secret.create({
        kubernetes: { kubeconfig, stackId: "1" },
        stack: "organization/shop/prod",
        resource,
        namespace: harness.namespace,
        name: "photos",
        data: { KEY: "value" },
      });
      beginRun();
      return { ofBucket, ofAccess, ofSecret, accessInputs, kubeconfig };
    }

    for (const driverName of [ceph, "other.example.com"]) {
      it(`is destroyed without the program if the driver is named ${driverName}`, async () => {
        const { ofBucket, ofAccess, ofSecret } = await create(driverName);
        await secret.delete(ofSecret);
        await access.delete(ofAccess);
        await bucket.delete(ofBucket);
        assert.deepEqual(reads, [
          ["revoke", { user: "app" }],
          ["delete", { tier: "gold" }],
        ]);
        await assertAllDeleted();
      });
    }

    it("is destroyed in the stack's cluster if an earlier run has deleted the Secret", async () => {
      const { ofBucket, ofAccess, kubeconfig } = await create(ceph);
      ctx.clusters.useStackConfig({ kubeconfig: kubeconfig ?? "" });
      await access.delete(ofAccess);
      await bucket.delete(ofBucket);
      await assertAllDeleted();
    });

    it("revokes the old key of a rotation", async () => {
      const { ofAccess, accessInputs, kubeconfig } = await create(ceph);
      const __secretTarget = { kubeconfig, namespace: harness.namespace };
      const rotated = { ...accessInputs, rotation: { trigger: 2 }, __secretTarget };
      await access.diff(ofAccess, (await access.check(ofAccess, rotated)).inputs);
      await access.create(rotated);
      assert.equal(harness.driver.liveKeys().length, 2);
      await access.delete(ofAccess);
      assert.equal(harness.driver.liveKeys().length, 1);
    });
  });

  it("points a cosi.Bucket to BucketMirror", async () => {
    const driver = driverReference(harness.driver.fake.endpoint, driverNamed(ceph).driver);
    const bucket = new Lifecycle(bucketProvider);
    const { outputs } = await bucket.create({ driver, logicalName: "photos", deletionPolicy: "Delete" });
    beginRun();
    await assert.rejects(bucket.delete(outputs), errorWith("DriverCallFailed", "objectstorage.BucketMirror"));
  });
});
