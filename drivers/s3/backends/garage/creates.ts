import { warnCaller } from "../../../common/calls/call-warnings";
import { DriverError } from "../../../common/driver-error";
import { quote } from "../../../common/text";
import type { CreateIntents } from "../../core/backend";
import { rejectionReason, unlessGone } from "../../core/store-error";
import { type Tags, TAG } from "../../core/tags";
import { stringMember } from "../admin-api";
import { DISAGREEMENT_MS, type GarageApi, type GarageBucket, type GarageKey, createdAt } from "./api";
import {
  FULL_ACCESS,
  type OwnershipKeys,
  isUnfinished,
  labelFor,
  obstacleTo,
  ownershipKey,
  recordedName,
} from "./ownership";

/** An ownership key that has just been written. */
interface Intent {
  readonly key: GarageKey;
  /** An earlier attempt created the key. */
  readonly isRepeat: boolean;
}

/**
 * Creates buckets so that a retry can continue wherever Garage has stopped.
 *
 * 1. The ownership key is written, as the intent. While Garage lacks a quorum, this fails, and no bucket is requested.
 * 2. The bucket is created with a local alias of that key, which proves whose it is.
 * 3. The bucket gets its global alias.
 *
 * Garage stores the bucket before its local alias. If it stops between the two, nothing proves who created the bucket,
 * so the next attempt only names it.
 */
export class GarageCreates implements CreateIntents {
  /** The intents between {@link write} and {@link create}, by bucket. */
  readonly #pending = new Map<string, Intent>();

  constructor(
    private readonly api: GarageApi,
    private readonly keys: OwnershipKeys,
  ) {}

  /** See `BucketStore.recordBeforeCreate`. */
  async recordBeforeCreate(name: string): Promise<Tags | undefined> {
    const bucket = await unlessGone(this.api.bucket(name));
    if (bucket === undefined) return undefined;
    const key = ownershipKey(bucket, name) ?? (await this.#reattachKey(name, bucket));
    if (key === undefined) {
      await this.#abandon(name);
      return {};
    }
    if (recordedName(key) !== name) {
      throw new DriverError("already-exists", `it is an alias of bucket ${quote(recordedName(key))}`, {
        reason: "NameTaken",
        advice: "choose another name, or adopt it by its id",
      });
    }
    // Garage stores an alias before it adds it to the bucket's list, and a delete removes only the listed ones.
    return isUnfinished(key) && !bucket.globalAliases.includes(name) ? undefined : key.record;
  }

  async write(name: string, finished: Tags): Promise<boolean> {
    const record = { ...finished, [TAG.incomplete]: "true" };
    const label = labelFor(name);
    const known = await this.keys.keysOf(name);
    // The key of another owner may belong to a concurrent create, so it is not reused.
    const earlier = known.find(
      (key) =>
        isUnfinished(key) && key.deleting === undefined && key.record[TAG.owner] === finished[TAG.owner],
    );
    // A failed write also leaves a key on this node, so only a write that succeeds shows that Garage has a quorum.
    if (earlier !== undefined) await this.api.setRecord(earlier, record);
    const { id } = earlier ?? (await this.api.createKey(label, record));
    // These are left if a bucket was deleted in Garage.
    await this.#deleteUnused(known.filter((key) => !isUnfinished(key)));
    const key = { id, label, record, deleting: undefined, isReplaced: false };
    this.#pending.set(name, { key, isRepeat: earlier !== undefined });
    return earlier !== undefined;
  }

  async create(name: string): Promise<void> {
    const intent = this.#pending.get(name);
    this.#pending.delete(name);
    if (intent === undefined) throw new DriverError("internal", "the create has no ownership key");
    const { key, isRepeat } = intent;
    const [begun] = isRepeat ? await this.keys.bucketsOf(key) : [];
    if (isRepeat) await this.#nameUnproven(key, begun);
    if (begun !== undefined) {
      if (begun.globalAliases.some((alias) => alias !== name)) {
        throw new DriverError(
          "failed-precondition",
          `an earlier attempt created Garage's bucket ${begun.id}, which has been given another alias`,
          { advice: `delete its ownership key ${key.id}, then create again` },
        );
      }
      await this.api.allow(begun.id, key.id, FULL_ACCESS);
      return this.#addAlias(name, key, begun.id);
    }
    if (await this.#createBucket(name, key)) return;
    // The key's alias leads to a bucket that was deleted in Garage, or that Garage does not list with that alias.
    await this.#deleteUnused([key]);
    const { id } = await this.api.createKey(key.label, key.record);
    if (!(await this.#createBucket(name, { ...key, id })))
      throw new DriverError("aborted", "another process is creating it; try again");
  }

  /** The record is attached before the global alias, so no intent has to identify a bucket by its name. */
  read(): Promise<undefined> {
    return Promise.resolve(undefined);
  }

  /** The key remains as the bucket's record. */
  complete(): Promise<void> {
    return Promise.resolve();
  }

  async drop(name: string): Promise<void> {
    const keys = await this.keys.keysOf(name, "keysOnAnyNode");
    await this.#deleteUnused(keys);
    // The nodes may not agree yet about an attempt that failed before the one that wrote this key.
    const isRecent = keys.some(({ created = 0 }) => Date.now() - created < DISAGREEMENT_MS);
    if (isRecent && (await this.api.nodeIds().catch(() => [])).length > 1) {
      warnCaller(
        `If Garage lacked a quorum during an earlier attempt to create it, a key named ${quote(labelFor(name))} may ` +
          "remain on a node that has not responded. Look for it with `garage key list` in a minute, and delete it.",
      );
    }
  }

  /**
   * A create that fails deletes its bucket again. If Garage stops that delete after it has detached the ownership key, the
   * bucket looks foreign. The key still records the bucket's ID, so the retry attaches the key and continues.
   */
  async #reattachKey(name: string, bucket: GarageBucket): Promise<GarageKey | undefined> {
    const key = (await this.keys.keysOf(name)).find(
      (each) => isUnfinished(each) && each.deleting === bucket.id,
    );
    if (key === undefined || obstacleTo(name, key, bucket) !== undefined) return undefined;
    await this.api.allow(bucket.id, key.id, FULL_ACCESS);
    return key;
  }

  /** A foreign bucket has taken the name, so no retry can finish an earlier attempt, and no delete will follow. */
  async #abandon(name: string): Promise<void> {
    const unfinished = (await this.keys.keysOf(name)).filter(isUnfinished);
    for (const key of unfinished) {
      for (const bucket of await this.keys.bucketsOf(key)) {
        if (bucket.globalAliases.length === 0 && obstacleTo(name, key, bucket) === undefined)
          await this.keys.deleteBucket(key, bucket.id);
      }
    }
    await this.#deleteUnused(unfinished);
  }

  /** Keeps the key of every bucket that exists, under whichever name. */
  async #deleteUnused(keys: readonly GarageKey[]): Promise<void> {
    for (const key of keys) {
      if ((await this.keys.bucketsOf(key)).length === 0) await this.api.deleteKeys([key]);
    }
  }

  /** Returns false, and creates nothing, if the key already has the local alias. */
  async #createBucket(name: string, key: GarageKey): Promise<boolean> {
    // Earlier releases did not need this operation. Without it, the first request must also add the global alias.
    const addsAliasLater = await this.api.mayCall("AddBucketAlias");
    const localAlias = { accessKeyId: key.id, alias: name, allow: FULL_ACCESS };
    let created: unknown;
    try {
      created = await this.api.post(
        "CreateBucket",
        {},
        { localAlias, ...(!addsAliasLater && { globalAlias: name }) },
      );
    } catch (error) {
      const reason = rejectionReason(error);
      if (reason?.includes("Local alias already exists") === true) return false;
      // Garage has no specific error code for an invalid name.
      throw reason === undefined ? error : new DriverError("invalid-argument", reason, { cause: error });
    }
    if (addsAliasLater) await this.#addAlias(name, key, stringMember(created, "id"));
    return true;
  }

  async #addAlias(name: string, key: GarageKey, bucketId: string): Promise<void> {
    try {
      await this.api.post("AddBucketAlias", {}, { bucketId, globalAlias: name });
    } catch (error) {
      if (rejectionReason(error)?.includes("already exists") !== true) throw error;
      // Someone else has taken the name since it was looked up. Garage rejects this delete if the bucket has objects.
      await this.keys.deleteBucket(key, bucketId);
      await this.api.deleteKeys([key]);
      throw new DriverError("already-exists", "another bucket has the name", { cause: error });
    }
  }

  /** Warns of the buckets that the earlier attempts with this key may have left. */
  async #nameUnproven(key: GarageKey, begun: GarageBucket | undefined): Promise<void> {
    const risk = "An earlier attempt failed, and may have left an empty bucket without a name.";
    const buckets = await this.api.bucketsIfAllowed();
    if (buckets === undefined) {
      warnCaller(
        `${risk} The admin token may not call ListBuckets, so look for one with \`garage bucket list\`.`,
      );
      return;
    }
    const since = createdAt(await this.api.keyInfo(key.id));
    const ids = buckets
      .filter(({ globalAliases, localAliases }) => globalAliases.length + localAliases.length === 0)
      .filter(({ id, created }) => created >= since && id !== begun?.id)
      .map(({ id }) => id);
    if (ids.length === 0) return;
    warnCaller(
      `${risk} Garage has ${ids.join(", ")} from that time. Nothing proves who created it, so check and delete it in Garage.`,
    );
  }
}
