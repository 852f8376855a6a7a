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

/** Which resource of this run declares each bucket setting, so that a setting can move between resources. */
export class SettingWriters {
  /** Orders the writes to one bucket, so that a removal cannot overtake the write of the setting's new resource. */
  readonly lock = new KeyedLock();
  readonly #declared = new Map<string, Entry[]>();
  readonly #removed = new Map<string, Entry[]>();

  constructor(private readonly drivers: Drivers) {}

  declare(setting: BucketSetting, resource: string): void {
    this.#add(this.#declared, setting, resource);
  }

  /** A resource other than `except` that declares the setting. */
  declaredBy(setting: BucketSetting, except?: string): string | undefined {
    return this.#find(this.#declared, setting, except);
  }

  /** Call before the removal. The program may register the setting's other resource later. */
  recordRemoval(setting: BucketSetting, resource: string): void {
    this.#add(this.#removed, setting, resource);
  }

  /** A resource other than `except` that has removed the setting from the bucket. */
  removedBy(setting: BucketSetting, except: string): string | undefined {
    return this.#find(this.#removed, setting, except);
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
