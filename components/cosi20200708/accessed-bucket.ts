import type * as pulumi from "@pulumi/pulumi";
import type { Bucket as DriverBucket } from "../../provider/resources/bucket/bucket";
import { exactlyOne } from "../cosi-proposals/values";
import { direct } from "../kubernetes/public-outputs";
import { objectNameInput } from "../kubernetes/validation";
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
}

/** K07-065: the request names its Bucket either directly or through a BucketRequest. */
export function accessedBucket(scope: Scope, args: AccessedBucketArgs): AccessedBucket {
  exactlyOne(args, "bucketRequest", "bucketInstance");
  if (args.bucketRequest === undefined) {
    const name = objectNameInput(scope, "bucketInstance", direct(args.bucketInstance));
    return { name, resource: name };
  }
  const { bucketName, bucket } = args.bucketRequest;
  const name = direct(bucketName);
  return bucket === undefined ? { name, resource: name } : { name, resource: bucket.id, bucket };
}
