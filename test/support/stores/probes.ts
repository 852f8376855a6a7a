import assert from "node:assert/strict";
import { encryptBody } from "../../../drivers/s3/backends/minio/encryption";
import type { LocalStore, StoreAccess } from "../../../tools/local/store-access";
import type { Administrator } from "../../../tools/local/stores/administrator";
import { adminClient, iamClient, s3Client } from "../../../tools/local/stores/clients";
import { garageCall } from "../../../tools/local/stores/garage";
import type { Grant } from "./store-driver";

type BucketKey = StoreAccess & { readonly bucket: string };

/** Everything in a store that the driver could have created. */
export async function inventory(
  admin: Administrator,
): Promise<Record<"buckets" | "users" | "grants", string[]>> {
  const [buckets, users, grants] = await Promise.all([admin.buckets(), admin.users(), admin.grants()]);
  return { buckets: buckets.sort(), users: users.sort(), grants: grants.sort() };
}

/** The key of an access, with the endpoint that is handed out with it. */
export function keyOf(outputs: Readonly<Record<string, unknown>>): BucketKey {
  const text = (name: string) => String(outputs[name]);
  return {
    endpoint: text("endpoint"),
    region: text("region"),
    bucket: text("bucketId"),
    accessKeyId: text("accessKeyId"),
    secretAccessKey: text("accessSecretKey"),
  };
}

/** The key in the Secret of an `AppBucket`. */
export function keyInSecret(data: Readonly<Record<string, string>>): BucketKey {
  const text = (name: string) => data[name] ?? assert.fail(`The Secret has no ${name}.`);
  return {
    endpoint: text("AWS_ENDPOINT_URL_S3"),
    region: text("AWS_REGION"),
    bucket: text("BUCKET_NAME"),
    accessKeyId: text("AWS_ACCESS_KEY_ID"),
    secretAccessKey: text("AWS_SECRET_ACCESS_KEY"),
  };
}

/** Writes an object, reads it back and deletes it. */
export async function assertWorks(key: BucketKey): Promise<void> {
  const s3 = s3Client(key);
  const object = { Bucket: key.bucket, Key: key.accessKeyId };
  await s3.putObject({ ...object, Body: "hello" });
  assert.equal(await (await s3.getObject(object)).Body?.transformToString(), "hello");
  await s3.deleteObject(object);
}

export async function assertDenied(key: BucketKey): Promise<void> {
  assert.deepEqual(await objectPermissions(key), []);
}

/** The operations that a key is allowed on its bucket. If it can read, the object `seed` must exist. */
export function objectPermissions(key: BucketKey): Promise<string[]> {
  const s3 = s3Client(key);
  const Bucket = key.bucket;
  return allowed({
    list: () => s3.listObjectsV2({ Bucket }),
    get: async () => (await s3.getObject({ Bucket, Key: "seed" })).Body?.transformToString(),
    put: () => s3.putObject({ Bucket, Key: "probe", Body: "probe" }),
    delete: () => s3.deleteObject({ Bucket, Key: "probe" }),
  });
}

/** The calls with which a key can create more keys or users. */
export function keyPermissions(store: LocalStore, key: Grant): Promise<string[]> {
  const { backend, admin } = store;
  if (admin !== undefined) {
    return allowed({
      createKey: () => garageCall({ ...admin, token: key.secretAccessKey }, "CreateKey", {}),
    });
  }
  if (backend === "minio") {
    const put = async (call: string, query: Record<string, string>, body: object) =>
      adminClient(key, backend)(
        "PUT",
        call,
        query,
        await encryptBody(key.secretAccessKey, JSON.stringify(body)),
      );
    return allowed({
      createKey: () => put("add-service-account", {}, {}),
      createUser: () =>
        put("add-user", { accessKey: "extra" }, { secretKey: "extra-secret", status: "enabled" }),
    });
  }
  if (backend === "ceph") {
    const call = adminClient(key, backend);
    return allowed({
      createKey: () => call("PUT", "user", { key: "", uid: key.accountId }),
      createUser: () => call("PUT", "user", { uid: "extra", "display-name": "extra" }),
    });
  }
  const iam = iamClient({ ...store, ...key });
  return allowed({
    createKey: () => iam.createAccessKey({ UserName: key.accountId }),
    createUser: () => iam.createUser({ UserName: "extra" }),
  });
}

/** The names of the requests that succeed. Only status 403 counts as denied; any other error is thrown. */
export async function allowed(requests: Record<string, () => Promise<unknown>>): Promise<string[]> {
  const names: string[] = [];
  for (const [name, send] of Object.entries(requests)) {
    try {
      await send();
      names.push(name);
    } catch (error) {
      const { $metadata, message } = error as Error & { $metadata?: { httpStatusCode?: number } };
      if ($metadata?.httpStatusCode !== 403 && !message.includes("failed with status 403")) {
        throw new Error(`${name} was neither allowed nor denied: ${String(error)}`, { cause: error });
      }
    }
  }
  return names;
}
