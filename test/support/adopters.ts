import type { Declaration } from "./sequences/executors/executor";

const namespace = "staging";
export const driver = { $resource: "driver" };
export const declare = (type: string, name: string, args: object): Declaration => ({ type, name, args });

/** Each way in which a resource adopts a bucket. */
export const adopters = {
  "an AppBucket": (existingBucketId: string) => [
    declare("AppBucket", "app", { namespace, driver, existingBucketId }),
  ],
  "a Bucket": (existingBucketId: string) => [declare("Bucket", "app", { driver, existingBucketId })],
  "a BucketClaim": (existingBucketId: string) => [
    declare("objectstorage.BucketClass", "gold", { driver }),
    declare("objectstorage.Bucket", "static", {
      bucketClass: { $resource: "gold" },
      existingBucketId,
      protocols: ["S3"],
    }),
    declare("objectstorage.BucketClaim", "app", {
      namespace,
      protocols: ["S3"],
      existingBucket: { $resource: "static" },
    }),
  ],
  "an ObjectBucketClaim": (bucketName: string) => [
    declare("objectbucket.StorageClass", bucketName, { driver, parameters: { bucketName } }),
    declare("objectbucket.ObjectBucketClaim", "app", { namespace, storageClass: { $resource: bucketName } }),
  ],
};
