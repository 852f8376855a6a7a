import type { Permission } from "../core/backend";
import type { AccessMode } from "../core/parameters";
import type { Tags } from "../core/tags";
import { encodeRecord } from "./record-text";

/** A statement of an IAM policy. */
export interface Statement {
  readonly Effect: "Allow" | "Deny";
  readonly Action: readonly string[];
  readonly Resource?: string | readonly string[];
  readonly NotResource?: readonly string[];
  readonly Condition?: Readonly<Record<string, Readonly<Record<string, string | readonly string[]>>>>;
}

/**
 * The actions of each mode. No mode may change the bucket: its tags are the ownership record, and its policy or ACL could
 * open it to others. No mode may delete a version, because versioning exists to undo an application's changes. Only `rw`
 * may set object ACLs, with which `wo` could give itself read access.
 */
const ACTIONS: Readonly<Record<AccessMode, { bucket: readonly string[]; objects: readonly string[] }>> = {
  ro: {
    bucket: [
      "s3:ListBucket",
      "s3:ListBucketVersions",
      "s3:ListBucketMultipartUploads",
      "s3:GetBucketLocation",
    ],
    objects: [
      "s3:GetObject",
      "s3:GetObjectVersion",
      "s3:GetObjectAcl",
      "s3:GetObjectTagging",
      "s3:GetObjectVersionTagging",
    ],
  },
  wo: {
    bucket: [],
    objects: [
      "s3:PutObject",
      "s3:DeleteObject",
      "s3:AbortMultipartUpload",
      "s3:ListMultipartUploadParts",
      "s3:PutObjectTagging",
      "s3:DeleteObjectTagging",
    ],
  },
  /** In addition to those of `ro` and `wo`. */
  rw: { bucket: [], objects: ["s3:PutObjectAcl"] },
};

/** Adapts the access policy to a store. */
export interface PolicyOptions {
  /** Actions that the store rejects or interprets too broadly. */
  readonly omit?: readonly string[];
  /** Actions to allow on `bucket/**`. SeaweedFS 4.18 takes `bucket/*` to include the bucket itself. */
  readonly objectsOnly?: (mode: AccessMode) => RegExp;
  readonly add?: readonly Statement[];
}

/** The IAM policy for a user's buckets. Buckets of one mode share statements, because AWS allows 2,048 characters. */
export function accessPolicy(
  permissions: readonly Permission[],
  partition: string,
  { omit = [], objectsOnly, add = [] }: PolicyOptions = {},
): string {
  const statements = [...new Set(permissions.map(({ mode }) => mode))].flatMap((mode) => {
    const parts = mode === "rw" ? [ACTIONS.ro, ACTIONS.wo, ACTIONS.rw] : [ACTIONS[mode]];
    const allow = (Action: readonly string[], suffix: string): Statement => {
      const arns = permissions
        .filter((one) => one.mode === mode)
        .map(({ bucket }) => bucketArn(bucket, partition) + suffix);
      return {
        Effect: "Allow",
        Action: Action.filter((action) => !omit.includes(action)),
        Resource: arns.length === 1 ? arns.join() : arns,
      };
    };
    const onBucket = parts.flatMap((part) => part.bucket);
    const onObjects = parts.flatMap((part) => part.objects);
    const narrow = onObjects.filter((action) => objectsOnly?.(mode).test(action));
    const wide = onObjects.filter((action) => !narrow.includes(action));
    return [allow(onBucket, ""), allow(wide, "/*"), allow(narrow, "/**")];
  });
  return policyDocument(...statements, ...add);
}

/** A policy of the statements that have actions. */
export function policyDocument(...statements: readonly Statement[]): string {
  return JSON.stringify({
    Version: "2012-10-17",
    Statement: statements.filter(({ Action }) => Action.length > 0),
  });
}

/**
 * Stores an ownership record in a policy. The statement grants nothing, because its bucket name is invalid. SeaweedFS 4.18
 * preserves only the resources of `Allow` statements, which rules out `Sid`, `Deny` and a second policy.
 */
export function recordStatement(record: Tags): Statement {
  return { Effect: "Allow", Action: ["s3:GetObject"], Resource: `arn:aws:s3:::${encodeRecord(record)}/*` };
}

/** The ARN of a bucket in a partition such as `aws`. */
export function bucketArn(bucket: string, partition: string): string {
  return `arn:${partition}:s3:::${bucket}`;
}
