import * as sdk from "@aws-sdk/client-s3";
import type { LifecycleRule } from "../../../../gen/extension.v1/pulumicosi/extension/v1/extension";
import {
  type SettingField,
  type WireSettings,
  isReservedTag,
} from "../../../../provider/contracts/extension/fields";
import { DriverError } from "../../../common/driver-error";
import type { Backend } from "../backend";
import { emptiesOnDelete } from "../parameters";
import { type Tags, TAG } from "../tags";
import { unlessUnset, writeLifecycle, writePolicy } from "./settings-writer";

/** An existing bucket and the clients that can configure it. */
export interface OpenBucket {
  readonly Bucket: string;
  readonly s3: sdk.S3Client;
  readonly backend: Backend;
}

interface Accessor<Value> {
  read(bucket: OpenBucket): Promise<Value>;
  write(bucket: OpenBucket, settings: WireSettings): Promise<unknown>;
}

/** How each setting of the extension service is read from the store and written to it. */
export const ACCESSORS: { readonly [Field in SettingField]: Accessor<WireSettings[Field]> } = {
  versioning: {
    read: async ({ s3, Bucket }) =>
      (await s3.send(new sdk.GetBucketVersioningCommand({ Bucket }))).Status === "Enabled",
    write: ({ s3, Bucket }, { versioning }) =>
      s3.send(
        new sdk.PutBucketVersioningCommand({
          Bucket,
          VersioningConfiguration: { Status: versioning ? "Enabled" : "Suspended" },
        }),
      ),
  },

  objectLock: {
    async read({ s3, Bucket }) {
      const reply = await unlessUnset(s3.send(new sdk.GetObjectLockConfigurationCommand({ Bucket })));
      if (reply?.ObjectLockConfiguration?.ObjectLockEnabled !== "Enabled") return undefined;
      const { Mode = "", Days = 0, Years = 0 } = reply.ObjectLockConfiguration.Rule?.DefaultRetention ?? {};
      return { mode: Mode, days: Days + 365 * Years };
    },
    write({ s3, Bucket }, { objectLock }) {
      const Rule = objectLock?.mode
        ? {
            DefaultRetention: { Mode: objectLock.mode as sdk.ObjectLockRetentionMode, Days: objectLock.days },
          }
        : undefined;
      return s3.send(
        new sdk.PutObjectLockConfigurationCommand({
          Bucket,
          ObjectLockConfiguration: { ObjectLockEnabled: "Enabled", Rule },
        }),
      );
    },
  },

  encryption: {
    async read({ s3, Bucket }) {
      const reply = await unlessUnset(s3.send(new sdk.GetBucketEncryptionCommand({ Bucket })));
      const rule = reply?.ServerSideEncryptionConfiguration?.Rules?.[0]?.ApplyServerSideEncryptionByDefault;
      return rule && { algorithm: rule.SSEAlgorithm ?? "", kmsKeyId: rule.KMSMasterKeyID ?? "" };
    },
    write({ s3, Bucket }, { encryption }) {
      if (encryption === undefined) return s3.send(new sdk.DeleteBucketEncryptionCommand({ Bucket }));
      const ApplyServerSideEncryptionByDefault = {
        SSEAlgorithm: encryption.algorithm as sdk.ServerSideEncryption,
        KMSMasterKeyID: encryption.kmsKeyId || undefined,
      };
      return s3.send(
        new sdk.PutBucketEncryptionCommand({
          Bucket,
          ServerSideEncryptionConfiguration: { Rules: [{ ApplyServerSideEncryptionByDefault }] },
        }),
      );
    },
  },

  lifecycleRules: {
    async read({ s3, Bucket }) {
      const reply = await unlessUnset(s3.send(new sdk.GetBucketLifecycleConfigurationCommand({ Bucket })));
      return (reply?.Rules ?? []).map(fromS3Rule);
    },
    write: ({ s3, Bucket }, { lifecycleRules }) => writeLifecycle(s3, Bucket, lifecycleRules.map(toS3Rule)),
  },

  corsRules: {
    async read({ s3, Bucket }) {
      const reply = await unlessUnset(s3.send(new sdk.GetBucketCorsCommand({ Bucket })));
      return (reply?.CORSRules ?? []).map((rule) => ({
        allowedMethods: rule.AllowedMethods ?? [],
        allowedOrigins: rule.AllowedOrigins ?? [],
        allowedHeaders: rule.AllowedHeaders ?? [],
        exposeHeaders: rule.ExposeHeaders ?? [],
        maxAgeSeconds: rule.MaxAgeSeconds,
      }));
    },
    write({ s3, Bucket }, { corsRules }) {
      if (corsRules.length === 0) return s3.send(new sdk.DeleteBucketCorsCommand({ Bucket }));
      const CORSRules = corsRules.map((rule) => ({
        AllowedMethods: rule.allowedMethods,
        AllowedOrigins: rule.allowedOrigins,
        AllowedHeaders: rule.allowedHeaders,
        ExposeHeaders: rule.exposeHeaders,
        MaxAgeSeconds: rule.maxAgeSeconds,
      }));
      return s3.send(new sdk.PutBucketCorsCommand({ Bucket, CORSConfiguration: { CORSRules } }));
    },
  },

  maxSize: {
    read: async ({ backend, Bucket }) => toLimit((await backend.getQuota(Bucket)).maxSize),
    write: ({ backend, Bucket }, { maxSize }) =>
      backend.setQuota(Bucket, { quota: { key: "maxSize", bytes: BigInt(maxSize) } }),
  },

  maxObjects: {
    read: async ({ backend, Bucket }) => toLimit((await backend.getQuota(Bucket)).maxObjects),
    write: ({ backend, Bucket }, { maxObjects }) =>
      backend.setQuota(Bucket, { maxObjects: BigInt(maxObjects) }),
  },

  tags: {
    read: (bucket) => readTags(bucket, (key) => !isReservedTag(key)),
    async write(bucket, { tags }) {
      const { s3, backend, Bucket } = bucket;
      const all = { ...tags, ...(await readTags(bucket, isReservedTag)) };
      if (Object.keys(all).length > 0) await backend.buckets.setRecord(Bucket, all);
      else await s3.send(new sdk.DeleteBucketTaggingCommand({ Bucket }));
    },
  },

  emptyOnDelete: {
    read: async (bucket) => emptiesOnDelete(await readTags(bucket, isReservedTag)),
    async write(bucket, { emptyOnDelete }) {
      await bucket.backend.buckets.setRecord(bucket.Bucket, {
        ...(await readTags(bucket, (key) => key !== TAG.emptyOnDelete)),
        ...(emptyOnDelete === undefined ? {} : { [TAG.emptyOnDelete]: String(emptyOnDelete) }),
      });
    },
  },

  policy: {
    read: async ({ s3, Bucket }) =>
      (await unlessUnset(s3.send(new sdk.GetBucketPolicyCommand({ Bucket }))))?.Policy ?? "",
    write: ({ s3, Bucket }, { policy }) => writePolicy(s3, Bucket, policy),
  },
};

async function readTags({ backend, Bucket }: OpenBucket, include: (key: string) => boolean): Promise<Tags> {
  const tags = await backend.buckets.recordOf(Bucket);
  // Writing tags on top of a stale response would erase the ownership record.
  if (tags === undefined)
    throw new DriverError("unavailable", "the store did not return the bucket's tags; try again");
  return Object.fromEntries(Object.entries(tags).filter(([key]) => include(key)));
}

/** Stores report "no limit" as null, zero or a negative number. */
function toLimit(value: unknown): number {
  return typeof value === "number" && value > 0 ? Math.min(value, Number.MAX_SAFE_INTEGER) : 0;
}

function toS3Rule(rule: LifecycleRule): sdk.LifecycleRule {
  const {
    expirationDays: Days,
    noncurrentVersionExpirationDays: NoncurrentDays,
    abortIncompleteMultipartUploadDays: DaysAfterInitiation,
  } = rule;
  return {
    ID: rule.id,
    Status: rule.disabled ? "Disabled" : "Enabled",
    Filter: { Prefix: rule.prefix },
    ...(rule.expiredObjectDeleteMarker && { Expiration: { ExpiredObjectDeleteMarker: true } }),
    ...(Days > 0 && { Expiration: { Days } }),
    ...(NoncurrentDays > 0 && { NoncurrentVersionExpiration: { NoncurrentDays } }),
    ...(DaysAfterInitiation > 0 && { AbortIncompleteMultipartUpload: { DaysAfterInitiation } }),
  };
}

/** Ceph returns the deprecated top-level `Prefix` for a rule without a prefix. */
function fromS3Rule(
  rule: Omit<sdk.LifecycleRule, "Prefix"> & { Prefix?: string | undefined },
): LifecycleRule {
  const { And, ...filter } = rule.Filter ?? {};
  const { Prefix = rule.Prefix, ...otherFilters } = { ...filter, ...And };
  return {
    id: rule.ID ?? "",
    disabled: rule.Status !== "Enabled",
    prefix: Prefix ?? "",
    expirationDays: rule.Expiration?.Days ?? 0,
    noncurrentVersionExpirationDays: rule.NoncurrentVersionExpiration?.NoncurrentDays ?? 0,
    abortIncompleteMultipartUploadDays: rule.AbortIncompleteMultipartUpload?.DaysAfterInitiation ?? 0,
    expiredObjectDeleteMarker: rule.Expiration?.ExpiredObjectDeleteMarker ?? false,
    hasOtherFields: [
      ...Object.values(otherFilters),
      rule.Expiration?.Date,
      rule.Transitions,
      rule.NoncurrentVersionTransitions,
      rule.NoncurrentVersionExpiration?.NewerNoncurrentVersions,
    ]
      .flat()
      .some(Boolean),
  };
}
