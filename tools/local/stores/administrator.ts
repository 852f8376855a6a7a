import { randomBytes } from "node:crypto";
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";

import { paginateListUsers } from "@aws-sdk/client-iam";

import { encryptBody } from "../../../drivers/s3/backends/minio/encryption";
import type { AdminAccess, LocalStore, Store, StoreAccess } from "../store-access";
import { adminClient, iamClient, s3Client } from "./clients";
import { garageCall } from "./garage";

export type AccessKey = Pick<StoreAccess, "accessKeyId" | "secretAccessKey">;

/** Manages a store without the driver, using as few calls as possible. */
export interface Administrator {
  buckets(): Promise<string[]>;
  /** The names of all users. In Garage, those of the keys. */
  users(): Promise<string[]>;
  /** Whatever else a grant can leave behind: access key IDs, or in MinIO, policies. */
  grants(): Promise<string[]>;
  /** @returns the ID that the other methods take. */
  createBucket(name: string): Promise<string>;
  deleteBucket(id: string): Promise<unknown>;
  /** Creates a user that can read and write one bucket. */
  createUser(name: string, bucketId: string): Promise<AccessKey>;
}

/** A store that was not started here is assumed to have the IAM API. */
export function administratorOf(store: Store | LocalStore): Administrator {
  if (!("backend" in store) || store.backend === "iam") return iamAdministrator(store);
  if (store.admin !== undefined) return garageAdministrator(store.admin);
  return store.backend === "minio" ? minioAdministrator(store) : cephAdministrator(store);
}

function iamAdministrator(store: StoreAccess): Administrator {
  const iam = iamClient(store);
  return {
    ...s3Buckets(store),
    async users() {
      const names: string[] = [];
      for await (const { Users = [] } of paginateListUsers({ client: iam }, {})) {
        names.push(...Users.map(({ UserName = "" }) => UserName));
      }
      return names;
    },
    async grants() {
      const lists = await Promise.all(
        (await this.users()).map((UserName) => iam.listAccessKeys({ UserName })),
      );
      return lists.flatMap(({ AccessKeyMetadata = [] }) =>
        AccessKeyMetadata.map(({ AccessKeyId = "" }) => AccessKeyId),
      );
    },
    async createUser(UserName, bucket) {
      await iam.createUser({ UserName });
      await iam.putUserPolicy({ UserName, PolicyName: "own", PolicyDocument: readWritePolicy(bucket) });
      const { AccessKey: key } = await iam.createAccessKey({ UserName });
      return { accessKeyId: key?.AccessKeyId ?? "", secretAccessKey: key?.SecretAccessKey ?? "" };
    },
  };
}

function minioAdministrator(store: LocalStore): Administrator {
  const call = adminClient(store, "minio");
  // Read from disk, because the response of list-users is slow to decrypt.
  const stored = (kind: string) => {
    const folder = join(store.folder, "data", `.${store.product.toLowerCase()}.sys`, "config", "iam", kind);
    return Promise.resolve(existsSync(folder) ? readdirSync(folder) : []);
  };
  return {
    ...s3Buckets(store),
    users: () => stored("users"),
    grants: () => stored("policies"),
    async createUser(name, bucket) {
      const secretKey = randomBytes(20).toString("hex");
      const user = await encryptBody(store.secretAccessKey, JSON.stringify({ secretKey, status: "enabled" }));
      await call("PUT", "add-canned-policy", { name }, readWritePolicy(bucket));
      await call("PUT", "add-user", { accessKey: name }, user);
      await call("PUT", "set-user-or-group-policy", {
        policyName: name,
        userOrGroup: name,
        isGroup: "false",
      });
      return { accessKeyId: name, secretAccessKey: secretKey };
    },
  };
}

function cephAdministrator(store: StoreAccess): Administrator {
  const call = adminClient(store, "ceph");
  const iam = iamClient(store);
  const keysOf = (user: string) =>
    (JSON.parse(user) as { keys: { access_key: string; secret_key: string }[] }).keys;
  return {
    ...s3Buckets(store),
    users: async () => (JSON.parse(await call("GET", "user", { list: "" })) as { keys: string[] }).keys,
    async grants() {
      const users = await Promise.all((await this.users()).map((uid) => call("GET", "user", { uid })));
      return users.flatMap(keysOf).map((key) => key.access_key);
    },
    async createUser(uid, bucket) {
      const [key] = keysOf(await call("PUT", "user", { uid, "display-name": uid, "max-buckets": "-1" }));
      await iam.putUserPolicy({ UserName: uid, PolicyName: "own", PolicyDocument: readWritePolicy(bucket) });
      return { accessKeyId: key?.access_key ?? "", secretAccessKey: key?.secret_key ?? "" };
    },
  };
}

function garageAdministrator(admin: AdminAccess): Administrator {
  const keys = () => garageCall<{ id: string; name: string }[]>(admin, "ListKeys");
  return {
    async buckets() {
      const buckets = await garageCall<{ id: string; globalAliases: string[] }[]>(admin, "ListBuckets");
      return buckets.map(({ id, globalAliases }) => globalAliases[0] ?? id);
    },
    users: async () => (await keys()).map(({ name }) => name),
    grants: async () => (await keys()).map(({ id }) => id),
    createBucket: async (globalAlias) =>
      (await garageCall<{ id: string }>(admin, "CreateBucket", { globalAlias })).id,
    deleteBucket: (id) => garageCall(admin, `DeleteBucket?id=${id}`),
    async createUser(name, bucketId) {
      const { accessKeyId, secretAccessKey } = await garageCall<AccessKey>(admin, "CreateKey", { name });
      await garageCall(admin, "AllowBucketKey", {
        bucketId,
        accessKeyId,
        permissions: { read: true, write: true },
      });
      return { accessKeyId, secretAccessKey };
    },
  };
}

function s3Buckets(store: StoreAccess): Pick<Administrator, "buckets" | "createBucket" | "deleteBucket"> {
  const s3 = s3Client(store);
  return {
    buckets: async () => ((await s3.listBuckets()).Buckets ?? []).map(({ Name = "" }) => Name),
    createBucket: (Bucket) => s3.createBucket({ Bucket }).then(() => Bucket),
    deleteBucket: (Bucket) => s3.deleteBucket({ Bucket }),
  };
}

function readWritePolicy(bucket: string): string {
  const arn = `arn:aws:s3:::${bucket}`;
  return JSON.stringify({
    Version: "2012-10-17",
    Statement: [
      { Effect: "Allow", Action: ["s3:ListBucket"], Resource: [arn] },
      {
        Effect: "Allow",
        Action: ["s3:GetObject", "s3:PutObject", "s3:DeleteObject"],
        Resource: [`${arn}/*`],
      },
    ],
  });
}
