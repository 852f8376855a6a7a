import assert from "node:assert/strict";
import { findingsOf, languages, step, withStates } from "./steps";

const removed = (type: string, id: string, before: object = {}, op = "delete") =>
  withStates(step(op, type, "old", {}), { before: { id, custom: true, ...before } });
const reported = (...steps: object[]) =>
  findingsOf(...steps)
    .filter(({ urn }) => urn.endsWith("::old"))
    .map(({ category, object }) => `${category} ${object}`);

describe("the removal of another provider's resource", () => {
  for (const [language, typeOf] of Object.entries(languages)) {
    const adopting = (existingBucketId: string, op = "create") =>
      step(op, typeOf("Bucket"), "new", undefined, { existingBucketId });
    const minio = "minio:index/s3Bucket:S3Bucket";

    it(`loses a bucket or database that is adopted in ${language}`, () => {
      for (const old of [
        removed(minio, "photos"),
        removed("aws:s3/bucketV2:BucketV2", "photos", {}, "replace"),
        removed("garage:index/bucket:Bucket", "7d3f", { outputs: { globalAlias: "photos" } }),
      ]) {
        for (const user of [adopting("photos"), adopting("photos", "same"), adopting("[secret]")])
          assert.deepEqual(reported(old, user), ["data-loss photos"]);
      }
      const database = step("create", typeOf("Deployment"), "new", undefined, {
        existingDeploymentId: "shop",
      });
      assert.deepEqual(reported(removed("postgresql:index/database:Database", "shop"), database), [
        "data-loss shop",
      ]);
    });

    it(`is not reported if it leaves the bucket that is adopted in ${language}`, () => {
      for (const old of [
        removed(minio, "photos", { retainOnDelete: true }),
        removed(minio, "photos", {}, "discard"),
        removed(minio, "logs"),
        removed("aws:s3/bucketPolicy:BucketPolicy", "photos"),
        removed("kubernetes:objectstorage.k8s.io/v1alpha1:Bucket", "photos"),
      ])
        assert.deepEqual(reported(old, adopting("photos")), []);
    });
  }

  it("loses a namespace if its provider is replaced, unless the namespace is retained", () => {
    const replaced = (reason: string, before = {}) => ({
      ...removed("kubernetes:core/v1:Namespace", "shop", before, "replace"),
      replaceReasons: [reason],
    });
    assert.deepEqual(reported(replaced("provider")), ["data-loss Namespace/shop"]);
    assert.deepEqual(reported(replaced("provider", { retainOnDelete: true }), replaced("metadata")), []);
  });

  it("disrupts the workloads of a Secret that a component writes", () => {
    const type = "kubernetes:core/v1:Secret";
    const writing = (inputs: object = {}) =>
      step("create", "pulumi-nodejs:dynamic/cosi/kubernetes:Secret", "new", undefined, {
        namespace: "shop",
        name: "photos",
        ...inputs,
      });
    for (const user of [writing(), writing({ namespace: "[secret]", adoptSecret: true })])
      assert.deepEqual(reported(removed(type, "shop/photos"), user), ["workload-disrupted Secret/old"]);
    assert.deepEqual(reported(removed(type, "shop/photos", { retainOnDelete: true }), writing()), []);
    assert.deepEqual(reported(removed(type, "ops/photos"), writing()), []);
  });
});
