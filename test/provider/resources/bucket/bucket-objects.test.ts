import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { Lifecycle, type Properties } from "../../../support/lifecycle";
import { driverReference } from "../../../support/settings";
import { bucketProvider as provider } from "../../../support/providers";

const unknown = pulumi.runtime.unknownValue;
const bucket = new Lifecycle(provider);

const objects = (uid: string): Properties => ({
  model: "objectstorage.k8s.io/v1alpha1",
  kubernetes: {},
  owner: "organization/shop/test",
  claim: null,
  bucket: { name: "archive-2019", uid },
});

describe("an existing bucket with a Bucket object", () => {
  const inputs = {
    driver: driverReference("unix:///run/absent.sock"),
    logicalName: "archive",
    existingBucketId: "archive-2019",
    objects: objects("uid-1"),
  };

  /** The bucket's stored state. */
  const recorded = async (): Promise<Properties> => {
    const { inputs: checked, failures } = await bucket.check({}, inputs);
    assert.deepEqual(failures, []);
    return { ...checked, bucketId: "archive-2019", bucketInfo: null, drift: null, schemaVersion: 1 };
  };
  const replaces = async (change: Properties): Promise<string[] | undefined> => {
    const olds = await recorded();
    return (await bucket.diff(olds, { ...olds, ...change })).replaces;
  };

  it("is replaced with its object, which the engine signals with unknown objects", async () => {
    assert.deepEqual(await replaces({ objects: unknown, existingBucketId: unknown }), ["existingBucketId"]);
    assert.deepEqual(await replaces({ objects: unknown }), ["existingBucketId"]);
  });

  it("is not replaced if only its ID or the object's UID is unknown", async () => {
    assert.deepEqual(await replaces({ existingBucketId: unknown }), []);
    assert.deepEqual(await replaces({ objects: objects(unknown) }), []);
  });
});
