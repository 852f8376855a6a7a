import type { Settings } from "../contracts/extension/settings";
import type { DriverReference } from "../driver/reference";
import { KeyedLock } from "../util/locks";
import { fingerprint, isSameDriver, type DriverFingerprint } from "./driver-fingerprint";
import type { Drivers } from "./drivers";
import type { ResourceId } from "./resource-id";
import type { Options } from "./steps";

/** A setting of one bucket. */
export interface BucketSetting {
  readonly driver: DriverReference;
  /** The bucket's id, and the name that stands for it until it is created. */
  readonly ids: readonly string[];
  readonly field: string;
}

type Action = "declared" | "removed";

interface Entry {
  readonly driver: DriverFingerprint;
  readonly resource: ResourceId;
}

/** An unchanged resource with settings. */
export interface KeptSettings {
  readonly resource: ResourceId;
  readonly settings: Settings;
  /** Writes them to its bucket again. */
  readonly restore: () => Promise<unknown>;
}

/** Which resource of this run declares each bucket setting, so that a setting can move between resources. */
export class SettingWriters {
  /** Orders the writes to one bucket, so that a removal cannot overtake the write of the setting's new resource. */
  readonly lock = new KeyedLock();
  /** By the action, the field and the bucket. */
  readonly #entries = new Map<string, Entry[]>();
  /** By bucket id. */
  readonly #kept = new Map<string, readonly KeptSettings[]>();
  /** Every update checks a bucket's Driver before the bucket, unless `--target` leaves resources out. */
  hasCheckedDriver = false;
  /** The settings that count as shared for every bucket, if the program's resources cannot be listed. */
  alwaysShared: readonly string[] = [];

  constructor(private readonly drivers: Drivers) {}

  declare(setting: BucketSetting, resource: ResourceId): void {
    this.#add("declared", setting, resource);
  }

  /** Removes a resource's declaration, because its replacement has another bucket. */
  withdraw(setting: BucketSetting, resource: ResourceId): void {
    for (const key of keysOf("declared", setting))
      this.#entries.set(key, this.#entries.get(key)?.filter((entry) => entry.resource !== resource) ?? []);
  }

  /** A resource other than `except` that declares the setting. */
  declaredBy(setting: BucketSetting, except?: ResourceId): ResourceId | undefined {
    return this.#find("declared", setting, except);
  }

  keep(bucketId: string, kept: KeptSettings): void {
    this.#kept.set(bucketId, [
      ...this.keptFor(bucketId).filter(({ resource }) => resource !== kept.resource),
      kept,
    ]);
  }

  /** The unchanged resources whose bucket has this id, in any store. */
  keptFor(bucketId: string): readonly KeptSettings[] {
    return this.#kept.get(bucketId) ?? [];
  }

  /** Call before the removal. The program may register the setting's other resource later. */
  recordRemoval(setting: BucketSetting, resource: ResourceId): void {
    this.#add("removed", setting, resource);
  }

  /** A resource other than `except` that has removed the setting from the bucket. */
  removedBy(setting: BucketSetting, except: ResourceId): ResourceId | undefined {
    return this.#find("removed", setting, except);
  }

  /** True if a resource that this update skips may declare the setting. The engine calls no provider for it. */
  mayBeSkipped(field: string, { sharedSettings = [] }: Options): boolean {
    return !this.hasCheckedDriver && [...this.alwaysShared, ...sharedSettings].includes(field);
  }

  #add(action: Action, setting: BucketSetting, resource: ResourceId): void {
    const driver = fingerprint(this.drivers, setting.driver);
    for (const key of keysOf(action, setting))
      this.#entries.set(key, [...(this.#entries.get(key) ?? []), { driver, resource }]);
  }

  #find(action: Action, setting: BucketSetting, except: ResourceId | undefined): ResourceId | undefined {
    const driver = fingerprint(this.drivers, setting.driver);
    return keysOf(action, setting)
      .flatMap((key) => this.#entries.get(key) ?? [])
      .find((entry) => entry.resource !== except && isSameDriver(entry.driver, driver))?.resource;
  }
}

function keysOf(action: Action, { ids, field }: BucketSetting): string[] {
  return [...new Set(ids)].map((id) => `${action} ${field} ${id}`);
}
