import assert from "node:assert/strict";
import { waitForDeletion } from "../../../provider/kubernetes/finalizers";
import { bucketKind, finalizers } from "../../../provider/models/objectstorage-v1alpha1/kinds";
import { cluster, newNamespace, type Cluster } from "../../support/kubernetes/shared-cluster";
import { claimedBucket, installDefinitions } from "../../support/models/objectstorage/objects";

const theirs = "example.com/theirs";

describe("an object that still exists 30 s after its deletion", function () {
  this.timeout(120_000);
  let kube: Cluster;

  before(async () => {
    kube = await cluster();
    await installDefinitions(kube);
  });

  /** The message for a terminating Bucket blocked by these finalizers. */
  async function textOf(held: readonly string[]): Promise<string> {
    const { bucket } = await claimedBucket(kube, await newNamespace(kube));
    await kube.client.patch(bucketKind, bucket, { metadata: { finalizers: held } });
    await kube.client.delete(bucketKind, bucket);
    try {
      await waitForDeletion(kube.client, bucketKind, bucket, bucket.uid, [finalizers.bucket]);
    } catch (error) {
      return String(error);
    }
    throw new Error("it is gone");
  }

  it("is reported with foreign finalizers distinguished from ours", async () => {
    const [ofOthers, ours, both] = await Promise.all(
      [[theirs], [finalizers.bucket], [finalizers.bucket, theirs]].map(textOf),
    );
    const others = `The owner of ${theirs} must remove it`;
    const another = `Another Pulumi operation added ${finalizers.bucket}`;
    assert.ok(ofOthers?.includes(`30 s. Blocking finalizers: ${theirs}. ${others}`), ofOthers);
    assert.ok(ours?.includes(`30 s. Blocking finalizers: ${finalizers.bucket}. ${another}`), ours);
    assert.doesNotMatch(ours ?? "", /must remove/);
    assert.ok(both?.includes(another) && both.includes(others), both);
  });
});
