import assert from "node:assert/strict";
import { secretKind } from "../../../../provider/kubernetes/object";
import { decoded, secretFormat } from "../../../../provider/kubernetes/data-object-format";
import type { ProgramStack } from "../../program-stack";
import { newNamespace } from "../../kubernetes/shared-cluster";
import { ModelFixture } from "../model-fixture";
import { installDefinitions } from "./objects";
import { StoringDriver } from "./storing-driver";

/** A stack with one claim and one access, and its namespace. */
export interface ClaimStack {
  readonly stack: ProgramStack;
  readonly namespace: string;
}

const program = `
  const { BucketAccess, BucketAccessClass, BucketClaim, BucketClass } = cosi.objectstorage;
  const bucketClass = new BucketClass("gold", {
    driver, name: "gold-" + namespace, deletionPolicy: "Delete", parameters: { tier: "hot" },
  });
  const bucketAccessClass = new BucketAccessClass("keys", { driver, name: "keys-" + namespace, authenticationType: "Key" });
  const bucketClaim = new BucketClaim("photos", { namespace, bucketClass, protocols: ["S3"] });
  new BucketAccess("rw", { namespace, bucketClaim, bucketAccessClass, credentialsSecretName: "rw-creds" });`;

const labels = {
  driver: "cosi:Driver::store",
  BucketClaim: "v1alpha1:BucketClaim::photos",
  binding: "objectstorage:ClaimBinding::photos",
  bucket: "cosi:Bucket::photos",
  BucketAccess: "v1alpha1:BucketAccess::rw",
  access: "cosi:BucketAccess::rw",
  Secret: "kubernetes:Secret::rw",
};

/** The components of objectstorage.k8s.io/v1alpha1. */
export class ObjectStorageFixture extends ModelFixture<StoringDriver> {
  static async start(): Promise<ObjectStorageFixture> {
    return new ObjectStorageFixture(
      await this.startServers(installDefinitions),
      await new StoringDriver().start(),
    );
  }

  /** A stack in a new namespace: a claim with policy Delete, an access and its Secret. */
  async stack(): Promise<ClaimStack> {
    const namespace = await newNamespace(this.cluster);
    return { namespace, stack: await this.stackOf(this.programHead(namespace) + program, labels) };
  }

  /** Counts the driver's buckets and valid access keys. */
  counts(): { buckets: number; keys: number } {
    return { buckets: this.driver.buckets.size, keys: this.driver.liveKeys().length };
  }

  /** Asserts one bucket, and one key that matches the state and the Secret. */
  async assertBound({ stack, namespace }: ClaimStack): Promise<void> {
    assert.deepEqual(this.counts(), { buckets: 1, keys: 1 });
    assert.deepEqual(this.driver.liveKeys(), [stack.outputs("access")["accessKeyId"]]);
    const secret = await this.cluster.client.get(secretKind, { namespace, name: "rw-creds" });
    assert.ok(secret !== undefined, "there is no Secret");
    const info = JSON.parse(decoded(secretFormat, secret)["BucketInfo"] ?? "") as {
      spec: { secretS3: { accessSecretKey: string } };
    };
    assert.equal(info.spec.secretS3.accessSecretKey, stack.outputs("access")["accessSecretKey"]);
  }

  /**
   * Asserts that nothing remains in the state, the driver or the namespace. A custom resource blocked by a
   * finalizer would already have failed the run.
   */
  async assertNothingLeft({ stack, namespace }: ClaimStack): Promise<void> {
    assert.deepEqual([...stack.state().keys()], []);
    assert.deepEqual(this.counts(), { buckets: 0, keys: 0 });
    assert.deepEqual(await this.cluster.client.list(secretKind, { namespace }), []);
  }
}
