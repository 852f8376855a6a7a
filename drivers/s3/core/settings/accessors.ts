import * as sdk from "@aws-sdk/client-s3";
import {
  type SettingField,
  type WireSettings,
  isReservedTag,
} from "../../../../provider/contracts/extension/fields";
import { oneRulePerOrigin } from "../../../../provider/contracts/extension/setting-table";
import { OwnerGuard } from "../../../common/calls/owner-guard";
import { DriverError } from "../../../common/driver-error";
import type { Backend } from "../backend";
import { emptiesOnDelete } from "../parameters";
import { requireSettled } from "../stale-reads";
import { type Tags, TAG, isUnclaimed, withoutTag } from "../tags";
import { type Lifecycle, getLifecycle, putLifecycle } from "./lifecycle-requests";
import { fromS3Rule, toS3Rule } from "./lifecycle-rules";
import { notifications } from "./notifications";
import { unlessUnset, unlessUnsetOrEmpty } from "./setting-refusal";

/** The settings of a bucket. Its lifecycle rules can have members that the extension service cannot express. */
export type StoreSettings = Omit<WireSettings, "lifecycleRules"> & { readonly lifecycleRules: Lifecycle };

/** Converts the settings of a request. */
export function fromWireSettings(settings: WireSettings): StoreSettings {
  return { ...settings, lifecycleRules: { rules: settings.lifecycleRules.map(toS3Rule) } };
}

/** Converts settings for a response or a comparison. */
export function toWireSettings(settings: StoreSettings): WireSettings {
  return {
    ...settings,
    lifecycleRules: settings.lifecycleRules.rules.map(fromS3Rule),
    maxSize: Math.min(settings.maxSize, Number.MAX_SAFE_INTEGER),
    maxObjects: Math.min(settings.maxObjects, Number.MAX_SAFE_INTEGER),
  };
}

/** An existing bucket and the clients that can configure it. */
export interface OpenBucket {
  readonly Bucket: string;
  readonly s3: sdk.S3Client;
  readonly backend: Backend;
  /** Its tags, if the caller may not be its owner. */
  readonly record?: Tags;
  /** For each field, the settings that the caller last applied. They are newer than what a read may return. */
  readonly applied?: ReadonlyMap<SettingField, StoreSettings>;
}

/** Reads and writes one setting. */
export interface Accessor<Value> {
  read(bucket: OpenBucket): Promise<Value>;
  write(bucket: OpenBucket, settings: StoreSettings): Promise<unknown>;
}

export type Accessors = { readonly [Field in SettingField]: Accessor<StoreSettings[Field]> };

/** How a setting is read from a bucket's store and written to it. Only `applySettings` writes. */
export function accessorOf({ backend }: OpenBucket, field: SettingField): Accessor<unknown> {
  return backend.accessors?.[field] ?? ACCESSORS[field];
}

/** The accessors of most stores. */
export const ACCESSORS: Accessors = {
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
    async write({ s3, Bucket }, { encryption }) {
      if (encryption === undefined) return s3.send(new sdk.DeleteBucketEncryptionCommand({ Bucket }));
      // The rule has further options, such as the bucket key, which stay as they are.
      const reply = await unlessUnset(s3.send(new sdk.GetBucketEncryptionCommand({ Bucket })));
      const [rule] = reply?.ServerSideEncryptionConfiguration?.Rules ?? [];
      const ApplyServerSideEncryptionByDefault = {
        SSEAlgorithm: encryption.algorithm as sdk.ServerSideEncryption,
        KMSMasterKeyID: encryption.kmsKeyId || undefined,
      };
      return s3.send(
        new sdk.PutBucketEncryptionCommand({
          Bucket,
          ServerSideEncryptionConfiguration: { Rules: [{ ...rule, ApplyServerSideEncryptionByDefault }] },
        }),
      );
    },
  },

  lifecycleRules: {
    async read({ s3, backend, Bucket }) {
      const stored = await getLifecycle(s3, Bucket);
      return { ...stored, rules: backend.lifecycleDialect?.fromStore(stored.rules) ?? stored.rules };
    },
    write({ s3, backend, Bucket }, { lifecycleRules: wanted }) {
      const rules = backend.lifecycleDialect?.toStore(wanted.rules) ?? wanted.rules;
      return putLifecycle(s3, Bucket, { ...wanted, rules });
    },
  },

  corsRules: {
    async read({ s3, Bucket }) {
      const reply = await unlessUnsetOrEmpty(s3, Bucket, () =>
        s3.send(new sdk.GetBucketCorsCommand({ Bucket })),
      );
      return (reply?.CORSRules ?? []).map((rule) => ({
        allowedMethods: rule.AllowedMethods ?? [],
        allowedOrigins: rule.AllowedOrigins ?? [],
        allowedHeaders: rule.AllowedHeaders ?? [],
        exposeHeaders: rule.ExposeHeaders ?? [],
        maxAgeSeconds: rule.MaxAgeSeconds,
      }));
    },
    write({ s3, backend, Bucket }, { corsRules }) {
      if (corsRules.length === 0) return s3.send(new sdk.DeleteBucketCorsCommand({ Bucket }));
      const rules = backend.unsupported.corsOriginLists ? oneRulePerOrigin(corsRules) : corsRules;
      const CORSRules = rules.map((rule) => ({
        AllowedMethods: rule.allowedMethods,
        AllowedOrigins: rule.allowedOrigins,
        AllowedHeaders: rule.allowedHeaders,
        ExposeHeaders: rule.exposeHeaders,
        MaxAgeSeconds: rule.maxAgeSeconds,
      }));
      return s3.send(new sdk.PutBucketCorsCommand({ Bucket, CORSConfiguration: { CORSRules } }));
    },
  },

  website: {
    async read({ s3, Bucket }) {
      const reply = await unlessUnset(s3.send(new sdk.GetBucketWebsiteCommand({ Bucket })));
      if ((reply?.IndexDocument ?? reply?.RedirectAllRequestsTo) === undefined) return undefined;
      return {
        indexDocument: reply?.IndexDocument?.Suffix ?? "",
        errorDocument: reply?.ErrorDocument?.Key ?? "",
      };
    },
    async write({ s3, Bucket }, { website }) {
      if (website === undefined) return s3.send(new sdk.DeleteBucketWebsiteCommand({ Bucket }));
      const reply = await unlessUnset(s3.send(new sdk.GetBucketWebsiteCommand({ Bucket })));
      const WebsiteConfiguration = {
        IndexDocument: { Suffix: website.indexDocument },
        ErrorDocument: website.errorDocument === "" ? undefined : { Key: website.errorDocument },
        // The setting has no redirects, so they stay as they are.
        RoutingRules: reply?.RoutingRules?.length ? reply.RoutingRules : undefined,
      };
      return s3.send(new sdk.PutBucketWebsiteCommand({ Bucket, WebsiteConfiguration }));
    },
  },

  notifications,

  maxSize: {
    read: async ({ backend, Bucket }) => toLimit((await backend.getQuota(Bucket)).maxSize),
    write: ({ backend, Bucket }, { maxSize }) =>
      backend.setQuota(Bucket, { quota: { key: "maxSize", bytes: toInt64(maxSize) } }),
  },

  maxObjects: {
    read: async ({ backend, Bucket }) => toLimit((await backend.getQuota(Bucket)).maxObjects),
    write: ({ backend, Bucket }, { maxObjects }) =>
      backend.setQuota(Bucket, { maxObjects: toInt64(maxObjects) }),
  },

  tags: {
    read: async (bucket) => userTags(await readTags(bucket)),
    async write(bucket, settings) {
      await writeTags(bucket, await settledTags(bucket), settings, bucket.applied?.get("emptyOnDelete"));
    },
  },

  emptyOnDelete: {
    read: async (bucket) => emptiesOnDelete(await readTags(bucket)),
    async write(bucket, settings) {
      const stored = await settledTags(bucket);
      // A bucket without a record is never emptied.
      if (!isUnclaimed(stored)) await writeTags(bucket, stored, bucket.applied?.get("tags"), settings);
    },
  },

  policy: {
    read: ({ s3, Bucket }) => getPolicy(s3, Bucket),
    write: ({ s3, Bucket }, { policy }) => putPolicy(s3, Bucket, policy),
  },
};

/** Returns an empty text if the bucket has no policy. */
export async function getPolicy(s3: sdk.S3Client, Bucket: string): Promise<string> {
  return (await unlessUnset(s3.send(new sdk.GetBucketPolicyCommand({ Bucket }))))?.Policy ?? "";
}

/** An empty text deletes the policy. */
export async function putPolicy(s3: sdk.S3Client, Bucket: string, Policy: string): Promise<void> {
  if (Policy === "") await unlessUnset(s3.send(new sdk.DeleteBucketPolicyCommand({ Bucket })));
  else await s3.send(new sdk.PutBucketPolicyCommand({ Bucket, Policy }));
}

async function readTags({ backend, Bucket }: OpenBucket): Promise<Tags> {
  const tags = await backend.buckets.recordOf(Bucket);
  // Writing tags on top of a stale response would erase the ownership record.
  if (tags === undefined)
    throw new DriverError("unavailable", "the store did not return the bucket's tags", {
      advice: "try again",
    });
  return tags;
}

/** The bucket's tags, to merge a write into. */
export async function settledTags(bucket: OpenBucket): Promise<Tags> {
  const { backend, Bucket } = bucket;
  const stored = await readTags(bucket);
  const lacksRecord = isUnclaimed(stored) && OwnerGuard.current().isUnverified(Bucket);
  if (backend.unsupported.records === undefined) await requireSettled(backend, Bucket, stored, lacksRecord);
  return stored;
}

/** Two settings share the tags with the ownership record. A setting that is not given keeps the store's value. */
async function writeTags(
  { backend, Bucket }: OpenBucket,
  stored: Tags,
  declared: Pick<StoreSettings, "tags"> | undefined,
  emptying: Pick<StoreSettings, "emptyOnDelete"> | undefined,
): Promise<void> {
  const reserved = Object.entries(stored).filter(([key]) => isReservedTag(key));
  let all = { ...(declared?.tags ?? userTags(stored)), ...Object.fromEntries(reserved) };
  if (emptying !== undefined) all = withoutTag(all, TAG.emptyOnDelete);
  if (emptying?.emptyOnDelete !== undefined && TAG.driver in all)
    all = { ...all, [TAG.emptyOnDelete]: String(emptying.emptyOnDelete) };
  await backend.buckets.setRecord(Bucket, all);
}

function userTags(tags: Tags): Tags {
  return Object.fromEntries(Object.entries(tags).filter(([key]) => !isReservedTag(key)));
}

/** Stores report "no limit" as null, zero or a negative number. */
function toLimit(value: unknown): number {
  return typeof value === "number" && value > 0 ? value : 0;
}

/** The largest limit of a parameter is rounded up to 2^63 as a number. */
function toInt64(limit: number): bigint {
  return limit < 2 ** 63 ? BigInt(limit) : 2n ** 63n - 1n;
}
