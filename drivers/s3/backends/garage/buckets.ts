import { isDeepStrictEqual } from "node:util";
import type { S3Client } from "@aws-sdk/client-s3";
import { DriverError } from "../../../common/driver-error";
import type { AccessKey, BucketStore, CreateIntents, Remnant } from "../../core/backend";
import { connectStore } from "../../core/store";
import { rejectionReason, unlessGone } from "../../core/store-error";
import { type Tags, TAG } from "../../core/tags";
import type { BackendContext } from "../context";
import type { GarageApi, GarageBucket, GarageKey } from "./api";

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

  /**
   * Garage removes the rights of all keys, then the aliases, then the bucket. It can stop after any of these writes, so
   * the ownership key first records the bucket's ID.
   */
  async delete(name: string): Promise<void> {
    const bucket = await this.api.bucket(name);
    await this.api.markDeleting(required(name, ownershipKey(name, bucket)), bucket.id);
    await this.api.post("DeleteBucket", { id: bucket.id });
  }

  async remnantsOf(name: string): Promise<Remnant[]> {
    const remnants: Remnant[] = [];
    for (const key of await this.#ownKeys(name)) {
      // No resource owns a released bucket, so it may have been renamed to free its name.
      if (key.deleting === undefined && key.record[TAG.policy] === "Released") continue;
      for (const bucket of await this.#bucketsOf(key))
        remnants.push({ record: key.record, delete: () => this.#finishDelete(name, key, bucket) });
    }
    return remnants;
  }

  async #finishDelete(name: string, key: GarageKey, bucket: GarageBucket): Promise<void> {
    const { id } = bucket;
    const kept = (reason: string) =>
      new DriverError(
        "failed-precondition",
        `Garage still has it as bucket ${id}, but ${reason}; delete that bucket in Garage, or keep it and delete only ` +
          `its ownership key ${key.id}; then delete again`,
      );
    const obstacle = obstacleTo(name, key, bucket);
    if (obstacle !== undefined) throw kept(obstacle);
    await unlessGone(this.api.post("DeleteBucket", { id })).catch((error: unknown) => {
      throw error instanceof Error && error.name === "BucketNotEmpty" ? kept("it is not empty") : error;
    });
    if ((await unlessGone(this.api.bucketWithId(id))) !== undefined)
      throw new DriverError("unavailable", `Garage still has it as bucket ${id}; try again`);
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

  /** Keeps the key of every bucket that exists, under whichever name. */
  async drop(name: string): Promise<void> {
    for (const key of await this.#ownKeys(name)) {
      if ((await this.#bucketsOf(key)).length === 0) await this.api.deleteKeys([key]);
    }
  }

  /** The existing buckets whose record an ownership key holds. Normally, there is at most one. */
  async #bucketsOf({ id, deleting }: GarageKey): Promise<GarageBucket[]> {
    const ids = deleting === undefined ? await unlessGone(this.api.bucketIds(id)) : [deleting];
    const buckets = await Promise.all((ids ?? []).map((each) => unlessGone(this.api.bucketWithId(each))));
    return buckets.filter((bucket) => bucket !== undefined);
  }

  async #ownKeys(name: string): Promise<GarageKey[]> {
    return (await this.api.keys(label(name))).filter(
      ({ record }) => record[TAG.driver] === this.context.driver,
    );
  }

  async #attachedKey(name: string): Promise<GarageKey | undefined> {
    return ownershipKey(name, await this.api.bucket(name));
  }

  async #requireKey(name: string): Promise<GarageKey> {
    return required(name, await this.#attachedKey(name));
  }
}

function label(bucket: string): string {
  return `cosi-bucket:${bucket}`;
}

function ownershipKey(name: string, { keys }: GarageBucket): GarageKey | undefined {
  return keys.find((key) => key.label === label(name));
}

function required(name: string, key: GarageKey | undefined): GarageKey {
  if (key !== undefined) return key;
  throw new DriverError(
    "failed-precondition",
    `its ownership key "${label(name)}" was removed; manage the bucket in Garage`,
  );
}

/** Returns undefined only for a bucket that is as an interrupted delete left it. Garage itself rejects one with objects. */
function obstacleTo(name: string, key: GarageKey, bucket: GarageBucket): string | undefined {
  const { id, globalAliases, keys, unfinishedUploads } = bucket;
  // Garage removes an alias only after all rights.
  if (key.deleting !== id || (globalAliases.length === 0 && keys.length > 0))
    return "its aliases or keys were changed in Garage";
  const others = globalAliases.filter((alias) => alias !== name);
  if (others.length > 0) return `it has the alias ${others.join(", ")}`;
  return unfinishedUploads === 0 ? undefined : "it has unfinished uploads";
}
