import { randomBytes } from "node:crypto";
import { encryptBody } from "../../../drivers/s3/backends/minio/encryption";
import type { AdminAccess, LocalStore, StoreAccess } from "../../../tools/local/store-access";
import { administratorOf } from "../../../tools/local/stores/administrator";
import { adminClient, s3Client } from "../../../tools/local/stores/clients";
import { garageCall } from "../../../tools/local/stores/garage";
import { bucketTags, putUserPolicies, userPolicies } from "./iam-records";
import type { Role, StoreRecords } from "./object-store";

/** Bucket tags, and users whose policy of the same name holds the record. */
export function minioRecords(store: LocalStore): StoreRecords {
  const call = adminClient(store, "minio");
  return {
    ...bucketTags(store),
    readInstance: async () =>
      (JSON.parse(await call("GET", "info")) as { deploymentID: string }).deploymentID,
    readUser: async (name) => ({
      tags: [],
      policies: { [name]: await call("GET", "info-canned-policy", { name }) },
      keys: 1,
    }),
    async createUser(name, { policies }, key) {
      const secretKey = key?.secretAccessKey ?? randomBytes(20).toString("hex");
      const user = JSON.stringify({ secretKey, status: "enabled" });
      await call("PUT", "add-canned-policy", { name }, policies[name]);
      await call("PUT", "add-user", { accessKey: name }, await encryptBody(store.secretAccessKey, user));
      await call("PUT", "set-user-or-group-policy", {
        policyName: name,
        userOrGroup: name,
        isGroup: "false",
      });
    },
    roles: {
      async read() {
        const administrator = administratorOf(store);
        const users = await administrator.users();
        const roles: Record<string, Role> = {};
        for (const name of await administrator.grants()) {
          if (!users.includes(name))
            roles[name] = { policy: await call("GET", "info-canned-policy", { name }) };
        }
        return roles;
      },
      create: (name, { policy }) => call("PUT", "add-canned-policy", { name }, policy),
    },
    quota: {
      read: (bucket) => call("GET", "get-bucket-quota", { bucket }),
      write: (bucket, quota) => call("PUT", "set-bucket-quota", { bucket }, quota),
    },
  };
}

/** Bucket tags, and users whose display name holds the record. */
export function cephRecords(store: LocalStore): StoreRecords {
  const call = adminClient(store, "ceph");
  const bucketInfo = async (bucket: string) =>
    JSON.parse(await call("GET", "bucket", { bucket })) as { owner: string; bucket_quota: object };
  return {
    ...bucketTags(store),
    async readUser(uid) {
      const user = JSON.parse(await call("GET", "user", { uid })) as {
        display_name: string;
        keys: unknown[];
      };
      const policies = await userPolicies(store, uid);
      return { tags: [], displayName: user.display_name, policies, keys: user.keys.length };
    },
    async createUser(uid, { displayName = "", policies }, key) {
      const given = key && { "access-key": key.accessKeyId, "secret-key": key.secretAccessKey };
      await call("PUT", "user", { uid, "display-name": displayName, "max-buckets": "-1", ...given });
      await putUserPolicies(store, uid, policies);
    },
    quota: {
      read: async (bucket) => JSON.stringify((await bucketInfo(bucket)).bucket_quota),
      async write(bucket, quota) {
        const limits = JSON.parse(quota) as { enabled: boolean; max_size_kb: number; max_objects: number };
        if (!limits.enabled) return;
        await call("PUT", "bucket", {
          quota: "",
          bucket,
          uid: (await bucketInfo(bucket)).owner,
          enabled: "true",
          "max-size-kb": String(limits.max_size_kb),
          "max-objects": String(limits.max_objects),
        });
      },
    },
  };
}

interface GarageKey extends StoreAccess {
  readonly buckets: readonly { globalAliases: string[]; localAliases: string[]; permissions: object }[];
}

/** Keys whose names hold the records. A key's permissions on a bucket count as a policy. */
export function garageRecords(store: LocalStore, admin: AdminAccess): StoreRecords {
  const bucket = (alias: string) =>
    garageCall<{ id: string; quotas: object }>(admin, `GetBucketInfo?globalAlias=${alias}`);
  const key = async (isWanted: (name: string) => boolean) => {
    const { id = "" } =
      (await garageCall<{ id: string; name: string }[]>(admin, "ListKeys")).find(({ name }) =>
        isWanted(name),
      ) ?? {};
    return garageCall<GarageKey>(admin, `GetKeyInfo?id=${id}&showSecretKey=true`);
  };
  return {
    readTags: () => Promise.resolve([]),
    writeTags: () => Promise.resolve(),
    async readInstance() {
      const { nodes } = await garageCall<{ nodes: [{ id: string }] }>(admin, "GetClusterStatus");
      return nodes[0].id.slice(0, 16);
    },
    async readUser(name) {
      const { buckets } = await key((each) => each === name);
      const policies = buckets.map(({ globalAliases: [alias = ""], localAliases, permissions }) => [
        alias,
        JSON.stringify({ localAliases, permissions }),
      ]);
      return { tags: [], policies: Object.fromEntries(policies) as Record<string, string>, keys: 1 };
    },
    async createUser(name, { policies }, given) {
      const { accessKeyId } = await garageCall<GarageKey>(admin, given ? "ImportKey" : "CreateKey", {
        name,
        ...given,
      });
      for (const [alias, policy] of Object.entries(policies)) {
        const { localAliases, permissions } = JSON.parse(policy) as GarageKey["buckets"][number];
        const ids = { accessKeyId, bucketId: (await bucket(alias)).id };
        await garageCall(admin, "AllowBucketKey", { ...ids, permissions });
        for (const localAlias of localAliases)
          await garageCall(admin, "AddBucketAlias", { ...ids, localAlias });
      }
    },
    quota: {
      read: async (alias) => JSON.stringify((await bucket(alias)).quotas),
      write: async (alias, quota) =>
        garageCall(admin, `UpdateBucket?id=${(await bucket(alias)).id}`, {
          quotas: JSON.parse(quota) as object,
        }),
    },
    async clientOf(alias) {
      const { accessKeyId, secretAccessKey } = await key((name) => name.startsWith(`cosi-bucket:${alias} `));
      return s3Client({ ...store, accessKeyId, secretAccessKey });
    },
  };
}
