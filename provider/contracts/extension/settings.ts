import type * as pulumi from "@pulumi/pulumi";
import type { OrNone } from "../../util/suggested";

/**
 * Bucket settings that change in place. A setting that was never declared is not managed. A setting that is removed
 * from the program is removed from the bucket. The driver must serve the extension service, as `cosi-driver-s3` does.
 */
export interface BucketSettings {
  /** Keeps earlier versions of objects. `false` suspends versioning and keeps the existing versions. */
  versioning?: pulumi.Input<boolean>;
  /** Replaces all lifecycle rules of the bucket. */
  lifecycleRules?: pulumi.Input<pulumi.Input<LifecycleRule>[]>;
  /** Replaces all CORS rules of the bucket. */
  corsRules?: pulumi.Input<pulumi.Input<CorsRule>[]>;
  /** Limits the contents of the bucket. */
  quota?: pulumi.Input<BucketQuota>;
  /** Replaces all tags of the bucket, except the reserved ones that start with `cosi-` or `aws:`. */
  tags?: pulumi.Input<Record<string, pulumi.Input<string>>>;
  /** A bucket policy in JSON. `${bucket}` stands for the bucket's id. */
  policy?: pulumi.Input<string>;
  /**
   * Lets anyone read the objects, but not list them. It adds a statement to `policy`, so either value replaces the
   * bucket's whole policy.
   */
  publicRead?: pulumi.Input<boolean>;
  /** Serves the bucket at the store's website endpoint. On Garage, this lets anyone read the objects. */
  website?: pulumi.Input<BucketWebsite>;
  /** Sends events about objects to targets that exist in the store. Replaces all notifications of the bucket. */
  notifications?: pulumi.Input<pulumi.Input<BucketNotification>[]>;
  /** Enables object lock and versioning permanently. Some stores allow this only for a new bucket. */
  objectLock?: pulumi.Input<ObjectLock>;
  /** The default server-side encryption of new objects. */
  encryption?: pulumi.Input<BucketEncryption>;
  /** Deletes all objects when the bucket is deleted. Otherwise, deleting a bucket that has objects fails. */
  emptyOnDelete?: pulumi.Input<boolean>;
}

/** Deletes objects automatically. A rule needs at least one action. */
export interface LifecycleRule {
  /** Unique within the bucket. */
  id: pulumi.Input<string>;
  /** Whether the rule is applied. @default true */
  enabled?: pulumi.Input<boolean>;
  /** Limits the rule to keys with this prefix. @default all objects */
  prefix?: pulumi.Input<string>;
  /** Limits the rule to objects that have all of these tags. */
  tags?: pulumi.Input<Record<string, pulumi.Input<string>>>;
  /** Limits the rule to objects of more than this many bytes. */
  objectSizeGreaterThan?: pulumi.Input<number>;
  /** Limits the rule to objects of fewer than this many bytes. */
  objectSizeLessThan?: pulumi.Input<number>;
  /** Expires objects this many days after their creation. */
  expirationDays?: pulumi.Input<number>;
  /** Deletes versions this many days after they became noncurrent. */
  noncurrentVersionExpirationDays?: pulumi.Input<number>;
  /** Exempts this many of an object's newest noncurrent versions from `noncurrentVersionExpirationDays`. */
  newerNoncurrentVersions?: pulumi.Input<number>;
  /** Aborts multipart uploads this many days after their start. */
  abortIncompleteMultipartUploadDays?: pulumi.Input<number>;
  /** Removes delete markers that have no versions left. Cannot be combined with `expirationDays`. */
  expiredObjectDeleteMarker?: pulumi.Input<boolean>;
}

/** Allows cross-origin requests from browsers. */
export interface CorsRule {
  /** `GET`, `PUT`, `POST`, `DELETE` or `HEAD`. */
  allowedMethods: pulumi.Input<pulumi.Input<string>[]>;
  /** Origins such as `https://app.example.org`, each with at most one `*`. */
  allowedOrigins: pulumi.Input<pulumi.Input<string>[]>;
  /** Request headers that browsers may send. */
  allowedHeaders?: pulumi.Input<pulumi.Input<string>[]>;
  /** Response headers that scripts may read. */
  exposeHeaders?: pulumi.Input<pulumi.Input<string>[]>;
  /** How long browsers may cache a preflight response. */
  maxAgeSeconds?: pulumi.Input<number>;
}

/** A static website. */
export interface BucketWebsite {
  /** The object that is served for a path that ends in a slash, such as `index.html`. */
  indexDocument: pulumi.Input<string>;
  /** The key of the object that is served for an error. @default the store's error page */
  errorDocument?: pulumi.Input<string>;
}

/**
 * Sends events, which contain object names, to one target. Write `prefix` and `suffix` as they appear in object names.
 * The exception is a plus sign on Amazon S3, which you write as `%2B`.
 */
export interface BucketNotification {
  /** The ARN of a queue, topic or function that the store's administrator created. */
  target: pulumi.Input<string>;
  /** Events such as `s3:ObjectCreated:*` or `s3:ObjectRemoved:Delete`. */
  events: pulumi.Input<pulumi.Input<string>[]>;
  /** Limits the events to keys with this prefix. @default all objects */
  prefix?: pulumi.Input<string>;
  /** Limits the events to keys with this suffix. @default all objects */
  suffix?: pulumi.Input<string>;
}

/** The limits of a bucket. Each limit is managed separately. */
export interface BucketQuota {
  /** The total size, as a Kubernetes quantity such as `10Gi`. */
  maxSize?: pulumi.Input<string>;
  /** The number of objects. */
  maxObjects?: pulumi.Input<number>;
}

/** Privileged users can override `GOVERNANCE` retention. Nobody can override `COMPLIANCE`. */
export type RetentionMode = "GOVERNANCE" | "COMPLIANCE";

/** The default retention of new objects. Set both properties, or neither for no default retention. */
export interface ObjectLock {
  /** Who can override the retention, or `""` for no default retention. `{ mode: "OFF" }` is the same as no `objectLock`. */
  mode?: pulumi.Input<OrNone<RetentionMode, "" | "OFF">>;
  /** The retention period, or 0 for no default retention. */
  days?: pulumi.Input<number>;
}

/** Server-side encryption. */
export interface BucketEncryption {
  /** `AES256` or `aws:kms`. `{ algorithm: "" }` is the same as no `encryption`. */
  algorithm: pulumi.Input<string>;
  /** The key for `aws:kms`. @default the store's default key */
  kmsKeyId?: pulumi.Input<string>;
}

/** {@link BucketSettings} as a provider receives them. */
export type Settings = pulumi.Unwrap<BucketSettings>;
