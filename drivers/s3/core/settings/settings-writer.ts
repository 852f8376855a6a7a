import {
  DeleteBucketLifecycleCommand,
  DeleteBucketPolicyCommand,
  PutBucketLifecycleConfigurationCommand,
  PutBucketPolicyCommand,
  type LifecycleRule,
  type S3Client,
} from "@aws-sdk/client-s3";
import type { Backend } from "../backend";
import type { BucketSettings } from "./bucket-settings";
import { setting } from "./setting-refusal";

/** The error codes for a setting that a bucket does not have. Garage returns status 404 without a code. */
const UNSET = /^NoSuch(BucketPolicy|\w+Configuration)$|ConfigurationNotFound|^NotFound$/;

/**
 * Writes the given settings of a bucket, except its owner. Every request is idempotent.
 *
 * @throws DriverError `invalid-argument` with the key and the store's response if the store rejects a setting.
 */
export async function writeSettings(
  backend: Backend,
  bucket: string,
  { policy, lifecycle, quota, maxObjects }: BucketSettings,
): Promise<void> {
  const write = (key: string, task: (s3: S3Client) => Promise<void>) =>
    setting(key, backend.buckets.withClient(bucket, task));
  if (lifecycle !== undefined) await write("bucketLifecycle", (s3) => writeLifecycle(s3, bucket, lifecycle));
  if (quota !== undefined || maxObjects !== undefined) {
    await setting(quota?.key ?? "maxObjects", backend.setQuota(bucket, { quota, maxObjects }));
  }
  // The policy comes last, because it may deny the other requests.
  if (policy !== undefined && backend.unsupported.policy === undefined) {
    await write("bucketPolicy", (s3) => writePolicy(s3, bucket, policy));
  }
}

/** An empty policy removes it. */
export async function writePolicy(s3: S3Client, bucket: string, policy: string): Promise<void> {
  if (policy === "") {
    await unlessUnset(s3.send(new DeleteBucketPolicyCommand({ Bucket: bucket })));
  } else {
    await s3.send(new PutBucketPolicyCommand({ Bucket: bucket, Policy: policy }));
  }
}

/** An empty list removes the configuration. */
export async function writeLifecycle(
  s3: S3Client,
  bucket: string,
  rules: readonly LifecycleRule[],
): Promise<void> {
  if (rules.length === 0) {
    await unlessUnset(s3.send(new DeleteBucketLifecycleCommand({ Bucket: bucket })));
  } else {
    const LifecycleConfiguration = { Rules: [...rules] };
    await s3.send(new PutBucketLifecycleConfigurationCommand({ Bucket: bucket, LifecycleConfiguration }));
  }
}

/** Returns the result of a request, or undefined if the bucket does not have the setting. */
export async function unlessUnset<T>(request: Promise<T>): Promise<T | undefined> {
  try {
    return await request;
  } catch (error) {
    if (!(error instanceof Error && UNSET.test(error.name))) throw error;
    return undefined;
  }
}
