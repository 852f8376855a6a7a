// Reads the argument `bucket` of an AppBucketAccess.
import { ProblemError } from "../kubernetes/validation";
import type { AppBucketAccessArgs } from "./args";
import { bucketStorage, storageOf } from "./driver-storage";
import type { AppScope } from "./scope";
import type { Storage } from "./storage";

/** The bucket of an access. */
export interface AccessedStorage {
  readonly storage: Storage;
  /** The component that declares the bucket. A `cosi.Bucket` has none. */
  readonly owner?: Pick<AppScope, "logicalName" | "namespace" | "cluster">;
}

/** @throws ProblemError if an operator provisions the bucket, because it issues no second key. */
export function accessedStorage(bucket: AppBucketAccessArgs["bucket"]): AccessedStorage {
  if ("classParameters" in bucket) {
    const { place, bucket: declared, classParameters } = bucket;
    if (declared === undefined) {
      throw new ProblemError(
        `bucket ${place().logicalName} is in controller mode, where the operator issues one key per claim. Use the ` +
          "claim's own Secret, or declare a second claim whose class has the parameter bucketName.",
        "UnsupportedBySource",
      );
    }
    return { storage: bucketStorage(declared, { classParameters }), owner: place() };
  }
  if (!("__scope" in bucket)) return { storage: storageOf(bucket) };
  if (bucket.storage.source === "storageClassName") {
    throw new ProblemError(
      `bucket ${bucket.__scope.logicalName} uses storageClassName, and the operator issues one key per claim. Use the ` +
        "bucket's own Secret, or give the bucket driver or bucketClassName.",
      "UnsupportedBySource",
    );
  }
  return { storage: bucket.storage, owner: bucket.__scope };
}
