// Keeps the output `__addedSettings` during a create or an update. `undo-added.ts` reads it in the delete.
import {
  digestOf,
  hazardFields,
  hazards,
  type AddedSettings,
} from "../../../contracts/extension/added-settings";
import { toWire } from "../../../contracts/extension/convert";
import type { SettingField, WireSettings } from "../../../contracts/extension/fields";
import { secretOutput } from "../../../util/values";
import { isOwned, type BucketOutputs } from "../state";
import { isIncomplete } from "./managed-settings";

/** Follows the settings that one operation reads and writes. */
export class AddedRecord {
  readonly #added: AddedSettings;
  /** The settings in which this operation has found no hazard, each with the bucket's owner. */
  readonly #foundHarmless = new Map<SettingField, string>();

  constructor(
    private readonly olds: BucketOutputs | undefined,
    private readonly outs: BucketOutputs,
    private readonly wanted: WireSettings,
  ) {
    this.#added = { ...earlierRecord(olds) };
  }

  /** True if the write of this setting may add a hazard to an adopted bucket. Only the store shows whether it does. */
  needsRead(field: SettingField): boolean {
    const { olds, outs, wanted } = this;
    const hazard = hazardFields.find((one) => one === field);
    if (hazard === undefined || isOwned(outs) || hazard in this.#added) return false;
    const { mayBeIn } = hazards[hazard];
    // The state knows better than a read, which may be stale.
    const hadIt = olds && !isIncomplete(olds) && mayBeIn(toWire(olds.settings ?? {}, olds.name));
    return mayBeIn(wanted) && hadIt !== true;
  }

  /** @param owner Without one, nothing would show that the bucket has been handed over, so the setting will stay. */
  noteRead(fields: readonly SettingField[], stored: WireSettings, owner: string | undefined): void {
    if (owner === undefined) return;
    for (const field of hazardFields.filter((one) => fields.includes(one) && this.needsRead(one)))
      if (!hazards[field].mayBeIn(stored)) this.#foundHarmless.set(field, owner);
  }

  /** Call after a write that has succeeded, or whose outcome is unknown. */
  noteWrite(written: SettingField, value: WireSettings, { isCertain }: { isCertain: boolean }): void {
    const field = hazardFields.find((one) => one === written);
    if (field === undefined) return;
    const { owner = this.#foundHarmless.get(field), digests = [] } = this.#added[field] ?? {};
    const own = hazards[field].mayBeIn(value) ? [digestOf(field, value)] : [];
    const possible = [...new Set([...(isCertain ? [] : digests), ...own])];
    if (owner === undefined || possible.length === 0) this.forget(field);
    else this.#added[field] = { owner, digests: possible };
  }

  /** Call for a setting that has moved to another resource. */
  forget(field: SettingField): void {
    Reflect.deleteProperty(this.#added, field);
  }

  addTo<Outputs extends BucketOutputs>(outputs: Outputs): Outputs {
    return withRecord(outputs, this.#added);
  }
}

/** Passes the record on to the outputs of an update that has written no setting, or of a refresh. */
export function withEarlierRecord<Outputs extends object>(outputs: Outputs, olds: BucketOutputs): Outputs {
  return withRecord(outputs, earlierRecord(olds));
}

/** A bucket that was missing has been restored or moved, so the record says nothing about its earlier settings. */
function earlierRecord(olds: BucketOutputs | undefined): AddedSettings {
  return olds?.bucketMissing === true ? {} : (olds?.__addedSettings ?? {});
}

/** The record is as secret as the settings, because a digest can confirm a guess. */
function withRecord<Outputs extends Partial<BucketOutputs>>(outputs: Outputs, added: AddedSettings): Outputs {
  const result = { ...outputs };
  delete result.__addedSettings;
  if (Object.keys(added).length === 0 || isOwned(outputs)) return result;
  return { ...result, __addedSettings: outputs.secretSettings === true ? secretOutput(added) : added };
}
