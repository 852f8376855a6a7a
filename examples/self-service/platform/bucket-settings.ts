// COSI applies a class only when it creates a bucket. This list changes buckets that already exist.
import * as cosi from "pulumi-cosi";
import { driver } from "./store";

// `pulumi-cosi inventory --claims` shows the name of each team's bucket.
// Most settings stay in force when their entry is removed. To turn them off, first set it to {} and run `pulumi up`.
const buckets: Record<string, cosi.BucketSettings> = {
  // "bucket-5f0e7a52-6a0f-4f6e-9a59-0d8b5b8d3c11": { quota: { maxSize: "50Gi" } },
};

// The stack adopts each bucket without owning it, so removing an entry never deletes data.
for (const [name, settings] of Object.entries(buckets))
  new cosi.Bucket(name, { driver, existingBucketId: name, settings });
