import assert from "node:assert/strict";
import { contractsUnderTest } from "../../support/contracts-under-test";
import { printed } from "../../support/lifecycle";
import { beginRun } from "../../support/run";

describe("an AppBucket with a driver that reads the Bucket object", () => {
  const { bucket, driverReference } = contractsUnderTest.cosi;

  function warnings(driverName: string, type: string): Promise<string[]> {
    beginRun();
    const driver = { ...driverReference("unix:///nowhere.sock"), driverName };
    const parent = `urn:pulumi:prod::shop::${type}::photos`;
    return printed(() => bucket.check({}, { driver, logicalName: "photos", parent }));
  }

  it("warns before the bucket is created", async () => {
    const [warning = ""] = await warnings("rook-ceph.ceph.objectstorage.k8s.io", "cosi:index:AppBucket");
    assert.match(warning, /AppBucket photos: .*leave keys valid.*BucketClaim/);
  });

  it("is the only case that warns", async () => {
    assert.deepEqual(await warnings("s3.pulumi-cosi.dev", "cosi:index:AppBucket"), []);
    assert.deepEqual(await warnings("cosi.scality.com", "acme:index:Team"), []);
  });
});
