import { BucketSettings } from "../../../../gen/extension.v1/pulumicosi/extension/v1/extension";
import { idlePurgeWithoutRecord } from "../../../../provider/contracts/driver-texts";
import {
  type Capability,
  type SettingField,
  capabilities,
  isReservedTag,
  sameSetting,
} from "../../../../provider/contracts/extension/fields";
import { tryParseRecord } from "../../../../provider/util/values";
import { OwnerGuard } from "../../../common/calls/owner-guard";
import { DriverError } from "../../../common/driver-error";
import type { Backend } from "../backend";
import type { Buckets } from "../buckets";
import { requireSettled } from "../stale-reads";
import { kindOf, asKind } from "../store-error";
import { type Tags, TAG } from "../tags";
import { type OpenBucket, fromWireSettings, toWireSettings } from "./accessors";
import { applySettings, explained, read } from "./pipeline";

/** Reads and updates the settings of existing buckets. */
export class Settings {
  constructor(
    private readonly backend: Backend,
    private readonly buckets: Buckets,
    private readonly driver: string,
  ) {}

  /** Without `probe`, includes the features that depend on the store's configuration, and asks it only about roles. */
  async capabilities({ probe = true } = {}): Promise<Capability[]> {
    const unsupported = {
      ...this.backend.unsupported,
      ...(probe && (await this.backend.probeUnsupported?.())),
    };
    const { roles } = this.backend;
    const hasRoles = roles?.oidc !== undefined && (await roles.isSupported());
    return capabilities.filter((name) => (name === "roles" ? hasRoles : unsupported[name] === undefined));
  }

  get(id: string, fields: readonly SettingField[]): Promise<BucketSettings> {
    // On Garage, opening a foreign bucket creates a key.
    if (fields.length === 0)
      return this.buckets.whileExists(id, () => Promise.resolve(BucketSettings.create()));
    return this.#open(id, fields, (bucket) => readAll(bucket, fields));
  }

  /**
   * Writes the fields, and returns warnings.
   *
   * @param last - the values that the caller last applied, as far as it knows them.
   */
  update(
    id: string,
    requested: readonly SettingField[],
    wanted: BucketSettings,
    last?: { readonly fields: readonly SettingField[]; readonly settings: BucketSettings },
  ): Promise<string[]> {
    // A setting that the store lacks needs no removal. Opening the bucket can reveal further such settings.
    const isNeeded = (field: SettingField) =>
      this.backend.unsupported[field] === undefined || !sameSetting(field, wanted, BucketSettings.create());
    return this.#open(id, requested.filter(isNeeded), async (bucket, record) => {
      const skipsPurge =
        requested.includes("emptyOnDelete") &&
        wanted.emptyOnDelete === true &&
        (await this.#hasLostRecord(id, record));
      const fields = requested.filter(
        (field) => isNeeded(field) && !(skipsPurge && field === "emptyOnDelete"),
      );
      for (const field of fields) {
        const problem = this.#problem(field, wanted, record);
        if (problem !== undefined) throw invalid(field, problem);
      }
      const applied = new Map(last?.fields.map((field) => [field, fromWireSettings(last.settings)]));
      // Restoring such a rule would drop its conditions.
      if (last?.settings.lifecycleRules.some((rule) => rule.hasOtherFields)) applied.delete("lifecycleRules");
      const isAdopted =
        record[TAG.driver] !== this.driver && !OwnerGuard.current().isUnverified(bucket.Bucket);
      // Adopting a bucket as it is must write nothing, unless its store is known to return earlier values.
      const skipsMatching = isAdopted && this.backend.isEventuallyConsistent !== true;
      const warnings = await applySettings(
        { ...bucket, applied, record },
        { fields, wanted: fromWireSettings(wanted), invalid, skipsMatching },
      );
      return skipsPurge ? [...warnings, idlePurgeWithoutRecord] : warnings;
    });
  }

  /** True if the caller created a bucket of this name in a store that keeps records, and a settled read shows none. */
  async #hasLostRecord(id: string, record: Tags): Promise<boolean> {
    const { backend } = this;
    if (TAG.driver in record || backend.unsupported.records !== undefined) return false;
    const guard = OwnerGuard.current();
    if (!guard.isUnverified(id) && !guard.requiresRecord(id)) return false;
    await requireSettled(backend, id, record, true);
    return true;
  }

  #problem(field: SettingField, wanted: BucketSettings, record: Tags): string | undefined {
    if (field === "policy" && wanted.policy !== "" && tryParseRecord(wanted.policy) === undefined)
      return "must be a JSON object";
    if (field === "tags" && Object.keys(wanted.tags).some(isReservedTag))
      return 'keys that start with "cosi-" or "aws:" are reserved';
    if (field === "emptyOnDelete" && wanted.emptyOnDelete === true && record[TAG.driver] !== this.driver)
      return this.backend.unsupported.records ?? "this driver did not create the bucket and never deletes it";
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
        throw kindOf(error) === "not-found" ? asKind("unavailable", error) : error;
      }
    });
  }
}

async function readAll(bucket: OpenBucket, fields: readonly SettingField[]): Promise<BucketSettings> {
  let settings = fromWireSettings(BucketSettings.create());
  for (const field of fields) settings = await explained(field, invalid, read(bucket, field, settings));
  const { rules: Rules } = settings.lifecycleRules;
  return {
    ...toWireSettings(settings),
    lifecycleDocument: Rules.length > 0 ? JSON.stringify({ Rules }) : "",
  };
}

function invalid(field: SettingField, reason: string): DriverError {
  return new DriverError("invalid-argument", `setting "${field}": ${reason}`);
}
