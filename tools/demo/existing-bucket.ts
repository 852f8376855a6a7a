import { errorText } from "../../provider/util/error-text";
import type { LocalStore, Store } from "../local/store-access";
import type { Administrator } from "../local/stores/administrator";
import { s3Client } from "../local/stores/clients";

/** A bucket with one object, created without Pulumi for the demo to adopt. */
export interface ExistingBucket {
  readonly name: string;
  readonly objectKey: string;
  /** Reads the object with a key that Pulumi does not manage. */
  readonly read: () => Promise<string>;
  readonly remove: () => Promise<void>;
}

export async function createExistingBucket(
  name: string,
  store: Store | LocalStore,
  admin: Administrator,
): Promise<ExistingBucket> {
  const id = await admin.createBucket(name).catch((cause: unknown) => {
    const advice = "Check the store's address and its administrator's key.";
    throw new Error(`Cannot create bucket "${name}" at ${store.endpoint}: ${errorText(cause)}\n${advice}`, {
      cause,
    });
  });
  // Garage's administrator cannot read or write objects. It is always a local store, so the added key ends with it.
  const key = "backend" in store && store.backend === "garage" ? await admin.createUser(name, id) : store;
  const s3 = s3Client({ ...store, ...key });
  const object = { Bucket: name, Key: "2019.txt" };
  await s3.putObject({ ...object, Body: "old data" });
  return {
    name,
    objectKey: object.Key,
    read: async () => (await (await s3.getObject(object)).Body?.transformToString()) ?? "",
    remove: async () => {
      await s3.deleteObject(object);
      await admin.deleteBucket(id);
    },
  };
}
