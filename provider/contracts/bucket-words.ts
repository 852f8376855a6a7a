import type { ContractWords } from "./contract";

export const bucketWords: ContractWords = {
  object: "bucket",
  content: "its objects",
  objectId: "bucket_id",
  resource: "cosi.Bucket",
  create: "DriverCreateBucket",
  grant: "DriverGrantBucketAccess",
  properties: {},
};
