import type { RightsParameter } from "../../../../provider/contracts/extension/key-rights";
import { tryParseRecord } from "../../../../provider/util/values";
import { DriverError } from "../../../common/driver-error";
import type { Backend, UserStore } from "../../core/backend";
import { TAG } from "../../core/tags";
import { type AdminApi, list, member } from "../admin-api";
import type { BackendContext } from "../context";
import { GarageApi } from "./api";
import { GarageBuckets } from "./buckets";
import { garageListing } from "./listing";
import { compareRights, createsBuckets, excessOf } from "./rights";

const MISSING_RIGHTS: Record<RightsParameter, string> = {
  prefix: "a Garage key always covers a whole bucket",
  allowDelete: "a Garage key that can write can always delete",
  deletePrefixes: "a Garage key that can write can always delete",
  allowRetention: "Garage has no object lock",
  allowBucketListing: "a Garage key can list a bucket only if it can read it",
};

/** Garage 2, through its admin API. */
export function garageBackend(context: BackendContext, admin: AdminApi): Backend {
  const api = new GarageApi(admin);
  const buckets = new GarageBuckets(api, context);
  return {
    buckets,
    intents: buckets,
    users: garageUsers(api),
    listing: garageListing(admin),
    product: "Garage",
    unsupported: {
      versioning: "Garage has no versioning",
      newerNoncurrentVersions: "Garage has no versioning",
      corsOriginLists: "Garage returns all origins of a rule in one header, which browsers reject",
      corsOriginPatterns:
        'Garage matches only whole CORS origins and "*", not patterns such as https://*.example.org',
      policy: "Garage has no bucket policies",
      owner: "bucket owners are not supported on Garage",
      tags: "Garage has no bucket tags",
      lifecycleTags: "Garage has no object tags, and would apply a rule with a tag filter to all objects",
      transitions: "Garage has no storage classes, and would ignore a transition",
      notifications: "Garage has no bucket notifications",
      objectLock: "Garage has no object lock",
      encryption: "Garage has no bucket encryption",
      ...MISSING_RIGHTS,
    },
    instanceIds: () => api.nodeIds(),
    async getQuota(bucket) {
      const { quotas } = await api.bucket(bucket);
      return { maxSize: member(quotas, "maxSize"), maxObjects: member(quotas, "maxObjects") };
    },
    async setQuota(bucket, { quota, maxObjects }) {
      const { id, quotas } = await api.bucket(bucket);
      const limit = (name: string, value: bigint | undefined) => ({
        [name]: value === undefined ? member(quotas, name) : value === 0n ? null : Number(value),
      });
      await api.post(
        "UpdateBucket",
        { id },
        { quotas: { ...limit("maxSize", quota?.bytes), ...limit("maxObjects", maxObjects) } },
      );
    },
  };
}

/**
 * Validates both endpoints with anonymous requests. Creating and granting use only the admin API, so a wrong S3 endpoint or
 * region would otherwise produce unusable credentials and a bucket that the driver cannot delete.
 */
export async function validateGarage(admin: AdminApi, s3: AdminApi, region: string): Promise<void> {
  const invalid = (message: string) => new DriverError("failed-precondition", message);
  const rejection = tryParseRecord((await admin.probe("/v2/GetClusterHealth")).body);
  if (rejection?.["code"] !== "AccessDenied") {
    throw invalid(
      `${admin.endpoint} is not the admin API of Garage 2; check S3_DRIVER_ADMIN_ENDPOINT and S3_DRIVER_BACKEND`,
    );
  }
  const [, actual] = /<Region>([^<]{1,64})</.exec((await s3.probe("/")).body) ?? [];
  if (actual === undefined)
    throw invalid(`${s3.endpoint} is not the S3 API of Garage; check S3_DRIVER_S3_ENDPOINT`);
  if (actual !== region)
    throw invalid(
      `Garage at ${s3.endpoint} has region "${actual}", not "${region}"; set AWS_REGION=${actual}`,
    );
}

/** An account is a key labelled with the user name. Nothing is stored until the key is issued. */
function garageUsers(api: GarageApi): UserStore {
  const ownKeys = async (user: string) => (await api.keys(user)).filter(({ record }) => TAG.driver in record);
  return {
    async recordOf(user) {
      const records = (await api.keys(user)).map(({ record }) => record);
      return records.find((record) => TAG.driver in record) ?? records[0];
    },
    create: () => Promise.resolve(true),
    setRecord: () => Promise.resolve(),
    async issueKey(user, { bucket, mode, record, isNew }) {
      const { id: bucketId } = await api.bucket(bucket);
      const earlier = isNew ? [] : await ownKeys(user);
      const key = await api.createKey(user, record);
      const permissions = { read: mode !== "wo", write: mode !== "ro", owner: false };
      await api.post("AllowBucketKey", {}, { bucketId, accessKeyId: key.id, permissions });
      await api.deleteKeys(earlier);
      return key;
    },
    async setPermissions(user, permissions) {
      const wanted = new Map<string, { read: boolean; write: boolean }>();
      for (const { bucket, mode } of permissions) {
        wanted.set((await api.bucket(bucket)).id, { read: mode !== "wo", write: mode !== "ro" });
      }
      for (const { id: accessKeyId } of await ownKeys(user)) {
        // AllowBucketKey only adds permissions, and DenyBucketKey only removes them.
        for (const bucketId of await api.bucketIds(accessKeyId)) {
          const { read = false, write = false } = wanted.get(bucketId) ?? {};
          await api.post(
            "DenyBucketKey",
            {},
            { bucketId, accessKeyId, permissions: { read: !read, write: !write, owner: true } },
          );
        }
        for (const [bucketId, allowed] of wanted) {
          await api.post("AllowBucketKey", {}, { bucketId, accessKeyId, permissions: allowed });
        }
      }
    },
    // Garage cannot change a secret, and the driver has no S3 key with which it could confirm a rejection.
    async inspect(user, permissions, { id, secret }) {
      const keys = await ownKeys(user);
      const own = keys.find((key) => key.id === id) ?? keys[0];
      if (own === undefined) return undefined;
      const info = await api.keyInfo(own.id, true);
      const state = member(info, "secretAccessKey") === secret ? "works" : "dead";
      return {
        key: member(info, "expired") === true ? "disabled" : state,
        rights: compareRights(info, permissions),
      };
    },
    async narrow(user, permissions) {
      for (const { id: accessKeyId } of await ownKeys(user)) {
        const info = await api.keyInfo(accessKeyId);
        for (const { bucketId, rights } of excessOf(info, permissions)) {
          const denied = Object.fromEntries(rights.map((right) => [right, true]));
          await api.post("DenyBucketKey", {}, { bucketId, accessKeyId, permissions: denied });
        }
        if (createsBuckets(info))
          await api.post("UpdateKey", { id: accessKeyId }, { deny: { createBucket: true } });
      }
    },
    async resetKey(user) {
      const earlier = await ownKeys(user);
      const infos = await Promise.all(earlier.map(({ id }) => api.keyInfo(id)));
      // An interrupted reset leaves a later key that may lack its rights.
      const [info] = infos.sort((one, other) =>
        String(member(one, "created")).localeCompare(String(member(other, "created"))),
      );
      if (earlier[0] === undefined) throw new DriverError("not-found", "the store has no such key");
      const key = await api.createKey(user, earlier[0].record);
      const expiration = member(info, "expiration");
      if (typeof expiration === "string") await api.post("UpdateKey", { id: key.id }, { expiration });
      for (const bucket of list(member(info, "buckets"))) {
        const [bucketId, permissions] = [member(bucket, "id"), member(bucket, "permissions")];
        await api.post("AllowBucketKey", {}, { bucketId, accessKeyId: key.id, permissions });
      }
      await api.deleteKeys(earlier);
      return key;
    },
    remove: async (user) => api.deleteKeys(await ownKeys(user)),
    removeUnused: async (user) => api.deleteKeys(await ownKeys(user)),
  };
}
