import { setTimeout as sleep } from "node:timers/promises";
import { BucketSettings } from "../../../../gen/extension.v1/pulumicosi/extension/v1/extension";
import {
  type Capability,
  type SettingField,
  capabilities,
  isReservedTag,
  sameSetting,
} from "../../../../provider/contracts/extension/fields";
import { DriverError } from "../../../common/driver-error";
import type { Backend } from "../backend";
import type { Buckets } from "../buckets";
import { isRejection, kindOf, reasonOf, rejectionReason } from "../store-error";
import { type Tags, TAG } from "../tags";
import { ACCESSORS, type OpenBucket } from "./accessors";
import { jsonObject } from "./json-object";

/** Pauses before a written setting is read back. Bucket configuration is eventually consistent on AWS. */
const READ_BACK_MS = [0, 100, 400, 1500, 3000, 5000];

const TTL_WARNING =
  "this store fixes an object's expiry when it is written, so existing objects still expire under the " +
  "old lifecycle rules. Upload them again to keep them longer.";

/** Reads and updates the settings of existing buckets. */
export class Settings {
  constructor(
    private readonly backend: Backend,
    private readonly buckets: Buckets,
    private readonly driver: string,
  ) {}

  /** Without `probe`, sends no request and includes the features that depend on the store's configuration. */
  async capabilities({ probe = true } = {}): Promise<Capability[]> {
    const unsupported = {
      ...this.backend.unsupported,
      ...(probe && (await this.backend.probeUnsupported?.())),
    };
    return capabilities.filter((name) => unsupported[name] === undefined);
  }

  get(id: string, fields: readonly SettingField[]): Promise<BucketSettings> {
    return this.#open(id, fields, (bucket) => read(bucket, fields));
  }

  /** Writes the fields that differ from the store's values. Returns warnings. */
  update(id: string, fields: readonly SettingField[], wanted: BucketSettings): Promise<string[]> {
    return this.#open(id, fields, async (bucket, record) => {
      if (wanted.policy !== "" && jsonObject(wanted.policy) === undefined)
        throw invalid("policy", "must be a JSON object");
      const current = await read(bucket, fields);
      const changed = fields.filter((field) => !sameSetting(field, current, wanted));
      for (const field of changed) {
        const problem = this.#problem(field, wanted, record);
        if (problem !== undefined) throw invalid(field, problem);
      }
      for (const field of changed) await write(bucket, field, wanted);
      const changesExpiry =
        changed.includes("lifecycleRules") && current.lifecycleRules.some((rule) => rule.expirationDays > 0);
      return changesExpiry && (await this.backend.expiresByTtl?.()) ? [TTL_WARNING] : [];
    });
  }

  #problem(field: SettingField, wanted: BucketSettings, record: Tags): string | undefined {
    if (field === "objectLock" && wanted.objectLock === undefined) return "object lock cannot be disabled";
    if (field === "tags" && Object.keys(wanted.tags).some(isReservedTag))
      return 'keys that start with "cosi-" or "aws:" are reserved';
    if (field === "emptyOnDelete" && record[TAG.driver] !== this.driver)
      return "this driver did not create the bucket and never deletes it";
    return undefined;
  }

  async #open<T>(
    id: string,
    fields: readonly SettingField[],
    task: (bucket: OpenBucket, record: Tags) => Promise<T>,
  ): Promise<T> {
    const { backend } = this;
    for (const field of fields) {
      const reason = backend.unsupported[field];
      if (reason !== undefined) throw invalid(field, reason);
    }
    return this.buckets.whileExists(id, async (record) => {
      try {
        return await backend.buckets.withClient(id, (s3) => task({ s3, backend, Bucket: id }, record), {
          allowForeign: true,
        });
      } catch (error) {
        // The bucket exists, and NOT_FOUND would report it as deleted.
        throw kindOf(error) === "not-found"
          ? new DriverError("unavailable", reasonOf(error), { cause: error })
          : error;
      }
    });
  }
}

async function read(bucket: OpenBucket, fields: readonly SettingField[]): Promise<BucketSettings> {
  const settings = BucketSettings.create();
  for (const field of fields) {
    Object.assign(settings, { [field]: await explained(field, ACCESSORS[field].read(bucket)) });
  }
  return settings;
}

/** Writes a setting and reads it back, because some stores accept requests that they do not implement. */
async function write(bucket: OpenBucket, field: SettingField, wanted: BucketSettings): Promise<void> {
  await explained(field, ACCESSORS[field].write(bucket, wanted));
  // A removed setting can fall back to a default, and a policy can deny reading it.
  if (wanted[field] === undefined || field === "policy") return;
  // From here on, errors must leave the outcome unknown. Otherwise the caller would never remove the setting.
  for (const pause of READ_BACK_MS) {
    await sleep(pause);
    const stored = await ACCESSORS[field].read(bucket).catch((error: unknown) => {
      const isFinal = isRejection(error) || kindOf(error) === "internal";
      throw new DriverError(
        isFinal ? "internal" : "unavailable",
        `setting "${field}" was written but could not be read back: ${reasonOf(error)}`,
        { cause: error },
      );
    });
    if (sameSetting(field, { ...wanted, [field]: stored }, wanted)) return;
  }
  throw new DriverError(
    "internal",
    `setting "${field}": the store accepted the value but returns a different one; change or remove the setting`,
  );
}

/** Names the setting in the store's rejection of a request. */
async function explained(field: SettingField, request: Promise<unknown>): Promise<unknown> {
  try {
    return await request;
  } catch (error) {
    const isState = error instanceof Error && error.name === "InvalidBucketState";
    const reason = isState ? reasonOf(error) : rejectionReason(error);
    if (reason === undefined) throw error;
    const hint =
      isState && field === "objectLock" ? "; this store enables object lock only for a new bucket" : "";
    throw invalid(field, reason + hint);
  }
}

function invalid(field: SettingField, reason: string): DriverError {
  return new DriverError("invalid-argument", `setting "${field}": ${reason}`);
}
