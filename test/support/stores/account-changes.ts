// What an administrator can do to an account of the driver, without the driver.
import { encryptBody } from "../../../drivers/s3/backends/minio/encryption";
import type { LocalStore } from "../../../tools/local/store-access";
import { adminClient, iamClient } from "../../../tools/local/stores/clients";
import { garageCall } from "../../../tools/local/stores/garage";
import type { Grant } from "./store-driver";

type Account = Pick<Grant, "accountId" | "accessKeyId" | "bucket">;

/** Ends the key and keeps the account. Garage cannot change a secret, so there another key takes its name. */
export async function changeSecret(store: LocalStore, { accountId, accessKeyId }: Account): Promise<void> {
  if (store.admin !== undefined) {
    const { name, buckets } = await garageCall<{
      name: string;
      buckets: { id: string; permissions: object }[];
    }>(store.admin, `GetKeyInfo?id=${accessKeyId}`);
    const next = await garageCall<{ accessKeyId: string }>(store.admin, "CreateKey", { name });
    for (const { id: bucketId, permissions } of buckets)
      await garageCall(store.admin, "AllowBucketKey", {
        bucketId,
        accessKeyId: next.accessKeyId,
        permissions,
      });
    await garageCall(store.admin, `DeleteKey?id=${accessKeyId}`);
  } else if (store.backend === "minio") {
    const body = await encryptBody(
      store.secretAccessKey,
      '{"secretKey":"another-secret","status":"enabled"}',
    );
    await adminClient(store, "minio")("PUT", "add-user", { accessKey: accessKeyId }, body);
  } else if (store.backend === "ceph") {
    const query = { key: "", uid: accountId, "access-key": accessKeyId, "secret-key": "another-secret" };
    await adminClient(store, "ceph")("PUT", "user", query);
  } else await iamClient(store).deleteAccessKey({ UserName: accountId, AccessKeyId: accessKeyId });
}

export function disable(store: LocalStore, { accountId, accessKeyId }: Account): Promise<unknown> {
  if (store.admin !== undefined)
    return garageCall(store.admin, `UpdateKey?id=${accessKeyId}`, { expiration: "2020-01-01T00:00:00Z" });
  if (store.backend === "minio")
    return adminClient(store, "minio")("PUT", "set-user-status", {
      accessKey: accessKeyId,
      status: "disabled",
    });
  if (store.backend === "ceph")
    return adminClient(store, "ceph")("POST", "user", { uid: accountId, suspended: "true" });
  return iamClient(store).updateAccessKey({
    UserName: accountId,
    AccessKeyId: accessKeyId,
    Status: "Inactive",
  });
}

/**
 * The other way to block an account: Ceph 20 can deactivate one key, and SeaweedFS a whole user. Its IAM action sets the
 * same flag as `s3.user.disable`.
 */
export async function setActive(
  store: LocalStore,
  account: Account & Pick<Grant, "secretAccessKey">,
  isActive: boolean,
): Promise<void> {
  const { accountId, accessKeyId, secretAccessKey } = account;
  if (store.backend === "ceph") {
    const key = { "access-key": accessKeyId, "secret-key": secretAccessKey, active: String(isActive) };
    await adminClient(store, "ceph")("PUT", "user", { key: "", uid: accountId, ...key });
    return;
  }
  const Status = isActive ? "Active" : "Inactive";
  const iam = iamClient(store);
  iam.middlewareStack.add(
    (next) => (args) => {
      const request = args.request as { body: string };
      request.body = request.body.replace("UpdateAccessKey", "SetUserStatus");
      return next(args);
    },
    { step: "build", priority: "high" },
  );
  await iam.updateAccessKey({ UserName: accountId, AccessKeyId: "unused", Status });
}

/** Leaves the account only the right to read its bucket, and gives it every right to another one. */
export async function swapRights(
  store: LocalStore,
  { accountId, accessKeyId, bucket }: Account,
  other: string,
): Promise<void> {
  const { admin } = store;
  if (admin !== undefined) {
    for (const [call, alias] of [
      ["DenyBucketKey", bucket],
      ["AllowBucketKey", other],
    ] as const) {
      const { id: bucketId } = await garageCall<{ id: string }>(admin, `GetBucketInfo?globalAlias=${alias}`);
      await garageCall(admin, call, {
        bucketId,
        accessKeyId,
        permissions: { read: alias === other, write: true },
      });
    }
    return;
  }
  const arns = (name: string) => [`arn:aws:s3:::${name}`, `arn:aws:s3:::${name}/*`];
  const Statement = [
    { Effect: "Allow", Action: ["s3:GetObject", "s3:ListBucket"], Resource: arns(bucket) },
    { Effect: "Allow", Action: ["s3:*"], Resource: arns(other) },
  ];
  const PolicyDocument = JSON.stringify({ Version: "2012-10-17", Statement });
  if (store.backend !== "minio") {
    await iamClient(store).putUserPolicy({ UserName: accountId, PolicyName: "cosi-access", PolicyDocument });
    return;
  }
  const [call, policyName] = [adminClient(store, "minio"), `swapped-${bucket}`];
  await call("PUT", "add-canned-policy", { name: policyName }, PolicyDocument);
  await call("PUT", "set-user-or-group-policy", { policyName, userOrGroup: accessKeyId, isGroup: "false" });
}

/** Deletes the account's key. On MinIO that is the user, and on Garage the whole account. */
export function removeKey(store: LocalStore, { accountId, accessKeyId }: Account): Promise<unknown> {
  if (store.admin !== undefined) return garageCall(store.admin, `DeleteKey?id=${accessKeyId}`);
  if (store.backend === "minio")
    return adminClient(store, "minio")("DELETE", "remove-user", { accessKey: accessKeyId });
  if (store.backend === "ceph")
    return adminClient(store, "ceph")("DELETE", "user", {
      key: "",
      uid: accountId,
      "access-key": accessKeyId,
    });
  return iamClient(store).deleteAccessKey({ UserName: accountId, AccessKeyId: accessKeyId });
}

/** Takes all rights from the account, and keeps its key. */
export async function removeRights(
  store: LocalStore,
  { accountId, accessKeyId, bucket }: Account,
): Promise<void> {
  if (store.admin !== undefined) {
    const { id: bucketId } = await garageCall<{ id: string }>(
      store.admin,
      `GetBucketInfo?globalAlias=${bucket}`,
    );
    await garageCall(store.admin, "DenyBucketKey", {
      bucketId,
      accessKeyId,
      permissions: { read: true, write: true },
    });
  } else if (store.backend === "minio") {
    const query = { policyName: "", userOrGroup: accessKeyId, isGroup: "false" };
    await adminClient(store, "minio")("PUT", "set-user-or-group-policy", query);
  } else await iamClient(store).deleteUserPolicy({ UserName: accountId, PolicyName: "cosi-access" });
}
