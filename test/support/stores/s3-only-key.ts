import { encryptBody } from "../../../drivers/s3/backends/minio/encryption";
import type { LocalStore, StoreAccess } from "../../../tools/local/store-access";
import { adminClient } from "../../../tools/local/stores/clients";
import { garageCall } from "../../../tools/local/stores/garage";

/** Creates a key that can create and configure buckets, but cannot use the store's admin API. */
export async function s3OnlyKey(store: LocalStore, name = "plain"): Promise<StoreAccess> {
  const { endpoint, region, admin } = store;
  if (admin !== undefined) {
    const allow = { createBucket: true };
    const { accessKeyId, secretAccessKey } = await garageCall<StoreAccess>(admin, "CreateKey", {
      name,
      allow,
    });
    return { endpoint, region, accessKeyId, secretAccessKey };
  }
  const [accessKeyId, secretKey] = [`${name}-key`, `secret-of-${name}-key`];
  if (store.backend === "ceph") {
    const key = { "access-key": accessKeyId, "secret-key": secretKey };
    await adminClient(store, "ceph")("PUT", "user", { uid: name, "display-name": name, ...key });
  } else {
    const call = adminClient(store, "minio");
    const user = await encryptBody(store.secretAccessKey, JSON.stringify({ secretKey, status: "enabled" }));
    await call("PUT", "add-user", { accessKey: accessKeyId }, user);
    const policy = { policyName: "readwrite", userOrGroup: accessKeyId, isGroup: "false" };
    await call("PUT", "set-user-or-group-policy", policy);
  }
  return { endpoint, region, accessKeyId, secretAccessKey: secretKey };
}
