import assert from "node:assert/strict";
import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import * as objectstorage from "../../components/objectstorage";
import { Bucket, BucketAccess, Driver } from "../../index";
import { only, run } from "./objectstorage/mocks";
import { alwaysOkDriver } from "../support/cosi-v1alpha1";
import { Lifecycle } from "../support/lifecycle";
import { beginRun, closeConnections } from "../support/run";
import { driverReference } from "../support/settings";
import { bucketProvider } from "../support/providers";

describe("resource registration", () => {
  it("the import option is rejected before it reaches Pulumi, and the error names the alternative [CASE-U03]", async () => {
    const wayOn =
      /^\[UnsupportedOption\] (Driver store|Bucket archive|BucketAccess reader): .*"old-2019".*existingBucketId.*cosi\.Bucket.*objectstorage\.Bucket/s;
    const importing = { import: "old-2019" };
    const registered = await run(() => {
      const driver = new Driver("store", { endpoint: "unix:///run/cosi/cosi.sock" });
      const bucket = new Bucket("archive", { driver, existingBucketId: "old-2019" });
      for (const attempt of [
        () => new Driver("store", { endpoint: "unix:///run/cosi/cosi.sock" }, importing),
        () => new Bucket("archive", { driver }, importing),
        () => new BucketAccess("reader", { bucket }, importing),
      ]) {
        assert.throws(
          attempt,
          (error: unknown) => pulumi.RunError.isInstance(error) && wayOn.test(error.message),
        );
      }
    });
    const resources = registered.filter(({ type }) => type.includes("dynamic/cosi:"));
    assert.deepEqual(
      resources.map(({ name }) => name),
      ["store", "archive"],
      "a rejected resource is not registered",
    );

    // The alternative that the error recommends.
    const driver = await alwaysOkDriver().start();
    try {
      beginRun();
      const bucket = new Lifecycle(bucketProvider);
      const taken = { logicalName: "archive", existingBucketId: "old-2019" };
      const { outputs } = await bucket.create({ ...taken, driver: driverReference(driver.endpoint) });
      assert.equal(outputs["bucketId"], "old-2019");
      await bucket.delete(outputs);
      assert.deepEqual(driver.paths(), []);
    } finally {
      await closeConnections();
      driver.stop();
    }
  });

  it("a workload that uses only a claim's bucket name depends on the bucket, new or existing [CASE-U28]", async () => {
    for (const existing of [false, true]) {
      const registered = await run(() => {
        const driver = new Driver("store", { endpoint: "unix:///run/cosi/cosi.sock" });
        const bucketClass = new objectstorage.BucketClass("gold", { driver });
        const existingBucket = new objectstorage.Bucket("old", {
          bucketClass,
          existingBucketId: "old-2019",
          protocols: ["S3"],
        });
        const claim = new objectstorage.BucketClaim("photos", {
          namespace: "shop",
          protocols: ["S3"],
          ...(existing ? { existingBucket } : { bucketClass }),
        });
        new k8s.core.v1.ConfigMap("workload", { data: { bucket: claim.bucketName } });
      });
      const place = (type: string, name: string): number =>
        registered.findIndex((resource) => resource.type === type && resource.name === name);
      const bucket = place("pulumi-nodejs:dynamic/cosi:Bucket", existing ? "old" : "photos");
      assert.ok(bucket >= 0);
      assert.ok(bucket < place("kubernetes:core/v1:ConfigMap", "workload"), JSON.stringify(registered));
      const data = only(registered, "ConfigMap").inputs["data"] as { bucket: string };
      assert.match(data.bucket, existing ? /^old$/ : /^bucket-/);
    }
  });
});
