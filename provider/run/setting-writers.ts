import type { Settings } from "../contracts/extension/settings";
import type { DriverReference } from "../driver/reference";
import { KeyedLock } from "../util/locks";
import { fingerprint, isSameDriver, type DriverFingerprint } from "./driver-fingerprint";
import type { Drivers } from "./drivers";

/** A setting of one bucket. */
export interface BucketSetting {
  readonly driver: DriverReference;
  /** The bucket's id, and the name that stands for it until it is created. */
  readonly ids: readonly string[];
  readonly field: string;
}

interface Entry {
  readonly driver: DriverFingerprint;
  readonly resource: string;
}

/** An unchanged resource with settings. */
export interface KeptSettings {
  readonly settings: Settings;
  /** Writes them to its bucket again. */
  readonly restore: () => Promise<unknown>;
}

/** Which resource of this run declares each bucket setting, so that a setting can move between resources. */
export class SettingWriters {
  /** Orders the writes to one bucket, so that a removal cannot overtake the write of the setting's new resource. */
  readonly lock = new KeyedLock();
  readonly #declared = new Map<string, Entry[]>();
  readonly #removed = new Map<string, Entry[]>();
  /** By bucket id, and then by resource. */
  readonly #kept = new Map<string, Map<string, KeptSettings>>();
  readonly #shared = new Map<string, readonly string[]>();
  /** Every update checks a bucket's Driver before the bucket, unless `--target` leaves resources out. */
  hasCheckedDriver = false;
  /** The settings that count as shared for every bucket, if the program's resources cannot be listed. */
  alwaysShared: readonly string[] = [];

  constructor(private readonly drivers: Drivers) {}

  declare(setting: BucketSetting, resource: string): void {
    this.#add(this.#declared, setting, resource);
  }

  /** Removes a resource's declaration, because its replacement has another bucket. */
  withdraw(setting: BucketSetting, resource: string): void {
    for (const key of keysOf(setting))
      this.#declared.set(key, this.#declared.get(key)?.filter((entry) => entry.resource !== resource) ?? []);
  }

  /** A resource other than `except` that declares the setting. */
  declaredBy(setting: BucketSetting, except?: string): string | undefined {
    return this.#find(this.#declared, setting, except);
  }

  keep(bucketId: string, resource: string, kept: KeptSettings): void {
    this.#kept.set(
      bucketId,
      (this.#kept.get(bucketId) ?? new Map<string, KeptSettings>()).set(resource, kept),
    );
  }

  /** The unchanged resources whose bucket has this id, in any store. */
  keptFor(bucketId: string): KeptSettings[] {
    return [...(this.#kept.get(bucketId)?.values() ?? [])];
  }

  /** Call before the removal. The program may register the setting's other resource later. */
  recordRemoval(setting: BucketSetting, resource: string): void {
    this.#add(this.#removed, setting, resource);
  }

  /** A resource other than `except` that has removed the setting from the bucket. */
  removedBy(setting: BucketSetting, except: string): string | undefined {
    return this.#find(this.#removed, setting, except);
  }

  /** Records the settings that other resources of the program may declare for the bucket of `resource`. */
  share(resource: string, fields: readonly string[] = []): void {
    if (fields.length > 0) this.#shared.set(resource, fields);
  }

  /** True if a resource that this update skips may declare the setting. The engine calls no provider for it. */
  mayBeSkipped(field: string, resource: string): boolean {
    return (
      !this.hasCheckedDriver && [...this.alwaysShared, ...(this.#shared.get(resource) ?? [])].includes(field)
    );
  }

  #add(entries: Map<string, Entry[]>, setting: BucketSetting, resource: string): void {
    const driver = fingerprint(this.drivers, setting.driver);
    for (const key of keysOf(setting)) entries.set(key, [...(entries.get(key) ?? []), { driver, resource }]);
  }

  #find(
    entries: Map<string, Entry[]>,
    setting: BucketSetting,
    except: string | undefined,
  ): string | undefined {
    const driver = fingerprint(this.drivers, setting.driver);
    return keysOf(setting)
      .flatMap((key) => entries.get(key) ?? [])
      .find((entry) => entry.resource !== except && isSameDriver(entry.driver, driver))?.resource;
  }
}

function keysOf({ ids, field }: BucketSetting): string[] {
  return [...new Set(ids)].map((id) => `${field} ${id}`);
}
