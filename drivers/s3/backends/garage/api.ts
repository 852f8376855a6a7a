import { DriverError } from "../../../common/driver-error";
import type { AccessKey } from "../../core/backend";
import { unlessGone } from "../../core/store-error";
import type { Tags } from "../../core/tags";
import { type AdminApi, list, member, members, stringMember } from "../admin-api";
import { decodeRecord, encodeRecord } from "../record-text";

/** A Garage key. Garage has no users or tags, so the driver names its keys `<label> <record>`. */
export interface GarageKey {
  readonly id: string;
  readonly label: string;
  readonly record: Tags;
  /** The ID of the bucket that the driver has begun to delete. It ends the name, as `deleting:<ID>`. */
  readonly deleting: string | undefined;
}

/** A bucket and the keys that have access to it. */
export interface GarageBucket {
  readonly id: string;
  readonly globalAliases: readonly unknown[];
  readonly keys: readonly GarageKey[];
  readonly quotas: unknown;
  readonly unfinishedUploads: unknown;
}

/** ListKeys and ListBuckets have no paging and return at most this many entries. */
export const MAX_LISTED = 10_000;

/** Every resource stores them in its state. */
const MAX_NODE_IDS = 8;

/** Garage's admin API v2. */
export class GarageApi {
  constructor(private readonly api: AdminApi) {}

  post(name: string, query: Record<string, string>, body?: object): Promise<unknown> {
    return this.api.call({ method: "POST", path: `/v2/${name}`, query, body: body && JSON.stringify(body) });
  }

  async bucket(globalAlias: string): Promise<GarageBucket> {
    return toBucket(await this.#get("GetBucketInfo", { globalAlias }));
  }

  async bucketWithId(id: string): Promise<GarageBucket> {
    return toBucket(await this.#get("GetBucketInfo", { id }));
  }

  /** The IDs of some nodes, shortened as Garage prints them. A cluster has no ID of its own. */
  async nodeIds(): Promise<string[]> {
    const nodes = list(member(await this.#get("GetClusterStatus", {}), "nodes"));
    return nodes
      .map((node) => stringMember(node, "id").slice(0, 16))
      .sort()
      .slice(0, MAX_NODE_IDS);
  }

  /** All keys with a label. Key names are not unique. */
  async keys(label: string): Promise<GarageKey[]> {
    const all = list(await this.#get("ListKeys", {}));
    if (all.length >= MAX_LISTED) {
      throw new DriverError(
        "failed-precondition",
        `Garage at ${this.api.endpoint} lists at most ${MAX_LISTED} keys, so the driver could miss one; delete unused keys`,
      );
    }
    return all.filter((key) => labelOf(key) === label).map((key) => toKey(key, "id"));
  }

  async createKey(label: string, record: Tags): Promise<AccessKey> {
    return toAccessKey(await this.post("CreateKey", {}, { name: `${label} ${encodeRecord(record)}` }));
  }

  /** Also removes the mark of {@link markDeleting}. */
  async setRecord({ id, label }: GarageKey, record: Tags): Promise<void> {
    await this.post("UpdateKey", { id }, { name: `${label} ${encodeRecord(record)}` });
  }

  async markDeleting({ id, label, record }: GarageKey, bucketId: string): Promise<void> {
    await this.post("UpdateKey", { id }, { name: `${label} ${encodeRecord(record)} deleting:${bucketId}` });
  }

  async accessKey(id: string): Promise<AccessKey> {
    return toAccessKey(await this.keyInfo(id, true));
  }

  keyInfo(id: string, showsSecret = false): Promise<unknown> {
    return this.#get("GetKeyInfo", { id, ...(showsSecret && { showSecretKey: "true" }) });
  }

  /** The ids of the buckets that a key can access. */
  async bucketIds(id: string): Promise<string[]> {
    return list(member(await this.keyInfo(id), "buckets")).map((bucket) => stringMember(bucket, "id"));
  }

  async deleteKeys(keys: readonly GarageKey[]): Promise<void> {
    for (const { id } of keys) await unlessGone(this.post("DeleteKey", { id }));
  }

  #get(name: string, query: Record<string, string>): Promise<unknown> {
    return this.api.call({ method: "GET", path: `/v2/${name}`, query });
  }
}

/** The first word of a key's name. */
export function labelOf(key: unknown): string {
  return stringMember(key, "name").split(" ", 1).join("");
}

function toBucket(info: unknown): GarageBucket {
  // Garage 2.0 also lists the keys that have lost their rights.
  const keys = list(member(info, "keys")).filter((key) =>
    members(member(key, "permissions")).some(([, isAllowed]) => isAllowed === true),
  );
  return {
    id: stringMember(info, "id"),
    globalAliases: list(member(info, "globalAliases")),
    keys: keys.map((key) => toKey(key, "accessKeyId")),
    quotas: member(info, "quotas"),
    unfinishedUploads: member(info, "unfinishedUploads"),
  };
}

function toKey(key: unknown, idMember: string): GarageKey {
  const name = stringMember(key, "name");
  return {
    id: stringMember(key, idMember),
    label: labelOf(key),
    record: decodeRecord(name),
    deleting: / deleting:([\da-f]{64})$/.exec(name)?.[1],
  };
}

function toAccessKey(key: unknown): AccessKey {
  return { id: stringMember(key, "accessKeyId"), secret: stringMember(key, "secretAccessKey") };
}
