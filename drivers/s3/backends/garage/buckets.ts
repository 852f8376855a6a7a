import { isDeepStrictEqual } from "node:util";
import type { S3Client } from "@aws-sdk/client-s3";
import { DriverError } from "../../../common/driver-error";
import type { AccessKey, BucketStore, CreateIntents } from "../../core/backend";
import { connectStore } from "../../core/store";
import { rejectionReason, unlessGone } from "../../core/store-error";
import { type Tags, TAG } from "../../core/tags";
import type { BackendContext } from "../context";
import type { GarageApi, GarageKey } from "./api";

const FULL_ACCESS = { read: true, write: true, owner: true };

/**
 * Each bucket has an ownership key whose name holds the record. The key is created first, as the intent, and the request that
 * creates the bucket attaches it. It also signs the driver's S3 requests, so the driver needs no S3 credentials of its own.
 */
export class GarageBuckets implements BucketStore, CreateIntents {
  /** The ownership keys between {@link write} and {@link create}, by bucket. */
  readonly #pending = new Map<string, Pick<GarageKey, "id" | "record">>();

  constructor(
    private readonly api: GarageApi,
    private readonly context: BackendContext,
  ) {}

  recordOf(name: string): Promise<Tags | undefined> {
    return unlessGone(this.#attachedKey(name).then((key) => key?.record ?? {}));
  }

  recordBeforeCreate(name: string): Promise<Tags | undefined> {
    return this.recordOf(name);
  }

  async create(name: string): Promise<void> {
    const key = this.#pending.get(name);
    this.#pending.delete(name);
    const createWith = (accessKeyId: string | undefined) =>
      this.api.post(
        "CreateBucket",
        {},
        { globalAlias: name, localAlias: { accessKeyId, alias: name, allow: FULL_ACCESS } },
      );
    try {
      await createWith(key?.id).catch(async (error: unknown) => {
        if (key === undefined || rejectionReason(error)?.includes("Local alias already exists") !== true)
          throw error;
        // The key of a bucket that was deleted in Garage keeps its alias for that bucket.
        await this.drop(name);
        await createWith((await this.api.createKey(label(name), key.record)).id);
      });
    } catch (error) {
      // Garage has no specific error code for an invalid name.
      const reason = rejectionReason(error);
      throw reason === undefined ? error : new DriverError("invalid-argument", reason, { cause: error });
    }
  }

  async setRecord(name: string, record: Tags): Promise<void> {
    const key = await this.#requireKey(name);
    if (!isDeepStrictEqual(key.record, record)) await this.api.setRecord(key, record);
  }

  async adopt(name: string, record: Tags): Promise<void> {
    if ((await this.#attachedKey(name)) !== undefined) return this.setRecord(name, record);
    // A key of an interrupted attempt stays without access until the bucket is deleted.
    const { id: accessKeyId } = await this.api.createKey(label(name), record);
    const { id: bucketId } = await this.api.bucket(name);
    await this.api.post("AllowBucketKey", {}, { bucketId, accessKeyId, permissions: FULL_ACCESS });
  }

  async delete(name: string): Promise<void> {
    const { id } = await this.api.bucket(name);
    await this.api.post("DeleteBucket", { id });
  }

  async withClient<T>(
    name: string,
    task: (s3: S3Client) => Promise<T>,
    { allowForeign = false } = {},
  ): Promise<T> {
    const attached = await (allowForeign ? this.#attachedKey(name) : this.#requireKey(name));
    if (attached !== undefined) return this.#withKey(await this.api.accessKey(attached.id), task);
    // A foreign bucket has no ownership key. Deleting by label also removes the key of an interrupted call.
    const temporary = `cosi-settings:${name}`;
    try {
      const key = await this.api.createKey(temporary, { [TAG.driver]: this.context.driver });
      const { id: bucketId } = await this.api.bucket(name);
      await this.api.post("AllowBucketKey", {}, { bucketId, accessKeyId: key.id, permissions: FULL_ACCESS });
      return await this.#withKey(key, task);
    } finally {
      await this.api.deleteKeys(await this.api.keys(temporary));
    }
  }

  async #withKey<T>({ id, secret }: AccessKey, task: (s3: S3Client) => Promise<T>): Promise<T> {
    const { config, log } = this.context;
    const { s3 } = connectStore(
      { ...config, credentials: { accessKeyId: id, secretAccessKey: secret } },
      log,
    );
    try {
      return await task(s3);
    } finally {
      s3.destroy();
    }
  }

  async write(name: string, record: Tags): Promise<boolean> {
    // A key with another record may belong to a concurrent create, so it is not reused.
    const earlier = (await this.#ownKeys(name)).find((key) => isDeepStrictEqual(key.record, record));
    const { id } = earlier ?? (await this.api.createKey(label(name), record));
    this.#pending.set(name, { id, record });
    return earlier !== undefined;
  }

  /** A bucket never exists without its record, so no intent can identify one. */
  read(): Promise<undefined> {
    return Promise.resolve(undefined);
  }

  /** The key remains as the bucket's record. */
  complete(): Promise<void> {
    return Promise.resolve();
  }

  async drop(name: string): Promise<void> {
    const keys = await this.#ownKeys(name);
    const attached = await unlessGone(this.#attachedKey(name));
    await this.api.deleteKeys(keys.filter(({ id }) => id !== attached?.id));
  }

  async #ownKeys(name: string): Promise<GarageKey[]> {
    return (await this.api.keys(label(name))).filter(
      ({ record }) => record[TAG.driver] === this.context.driver,
    );
  }

  async #attachedKey(name: string): Promise<GarageKey | undefined> {
    return (await this.api.bucket(name)).keys.find((key) => key.label === label(name));
  }

  async #requireKey(name: string): Promise<GarageKey> {
    const key = await this.#attachedKey(name);
    if (key !== undefined) return key;
    throw new DriverError(
      "failed-precondition",
      `its ownership key "${label(name)}" was removed; manage the bucket in Garage`,
    );
  }
}

function label(bucket: string): string {
  return `cosi-bucket:${bucket}`;
}
