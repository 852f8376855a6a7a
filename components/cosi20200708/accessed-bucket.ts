import type * as pulumi from "@pulumi/pulumi";
import type { Bucket as DriverBucket } from "../../provider/resources/bucket/bucket";
import { bothMissing, bothSet, validArgument, validObjectName } from "../kubernetes/validation";
import type { BucketRequest } from "./bucket-request";
import type { Scope } from "./installation";

/** Identifies the bucket to access. */
export interface AccessedBucketArgs {
  /**
   * The request for the bucket. Set either this or `bucketInstance`.
   *
   * @default none
   */
  bucketRequest?: BucketRequest;
  /**
   * Name of a Bucket. The namespace must have exactly one BucketRequest for it, which can be managed elsewhere.
   *
   * @default none
   */
  bucketInstance?: pulumi.Input<string>;
}

export interface AccessedBucket {
  /** Name of the Bucket object. */
  readonly name: pulumi.Output<string>;
  /** Changes when the bucket is replaced, even if the object keeps its name. */
  readonly resource: pulumi.Output<string>;
  /** Absent if another request or an administrator created the bucket. */
  readonly bucket?: DriverBucket;
  /** If absent, it is looked up during `up`. */
  readonly request?: BucketRequest;
}

/** K07-065. */
export function accessedBucket(
  scope: Scope,
  { bucketRequest, bucketInstance }: AccessedBucketArgs,
): AccessedBucket {
  if (bucketRequest !== undefined && bucketInstance !== undefined) {
    throw bothSet("bucketRequest", "bucketInstance");
  }
  if (bucketRequest !== undefined) {
    const { bucketName: name, bucket } = bucketRequest;
    if (bucket === undefined) return { name, resource: name, request: bucketRequest };
    return { name, resource: bucket.id, bucket, request: bucketRequest };
  }
  if (bucketInstance === undefined) throw bothMissing("bucketRequest", "bucketInstance");
  const name = validArgument(scope, { bucketInstance }, "bucketInstance", validObjectName);
  return { name, resource: name };
}
