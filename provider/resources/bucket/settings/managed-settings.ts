// Which settings a resource manages, and whether the store is known to have their values.
import { toWire } from "../../../contracts/extension/convert";
import { declaredFields } from "../../../contracts/extension/declared";
import { sameSetting, settingFields, type SettingField } from "../../../contracts/extension/fields";
import type { RunContext } from "../../../run/context";
import { identifyBucket, type ResourceId } from "../../../run/resource-id";
import type { BucketSetting } from "../../../run/setting-writers";
import { parametersChanged } from "../../shared-plan";
import { isOwned, type BucketInputs, type BucketOutputs } from "../state";

/** The settings that this resource may have written, and must remove once the program no longer declares them. */
export function managedFields(olds: BucketOutputs): readonly SettingField[] {
  return olds.__managedSettings ?? declaredFields(olds.settings);
}

/**
 * True if the bucket's settings in the store may differ from those in the state, because an update did not write them
 * all or the bucket went missing.
 */
export function isIncomplete(olds: BucketOutputs): boolean {
  return olds.__managedSettings !== undefined || olds.bucketMissing === true;
}

/**
 * True if a setting in this resource's state may be gone from the store because of another resource in this run. That
 * resource has either removed the setting, or created the bucket again that this resource adopts, as `--replace` does
 * for a lost bucket.
 */
export function lostSetting(ctx: RunContext, olds: BucketOutputs): boolean {
  const { driver, existingBucketId } = olds;
  const isRecreated =
    existingBucketId !== undefined &&
    ctx.records.bucketByName(driver, existingBucketId).createdBy !== undefined;
  return declaredFields(olds.settings).some(
    (field) =>
      isRecreated || ctx.settingWriters.removedBy(settingOf(olds, field), resourceOf(olds)) !== undefined,
  );
}

export function resourceOf(bucket: BucketInputs): ResourceId {
  return identifyBucket(bucket).id;
}

/** @param aliases The bucket's other names in the store. */
export function settingOf(
  { driver, name, bucketId }: BucketOutputs,
  field: string,
  aliases: readonly string[] = [],
): BucketSetting {
  return { driver, ids: [name, bucketId ?? name, ...aliases], field };
}

/**
 * Whether this resource may write the setting. False only for `emptyOnDelete` on an adopted bucket, because that
 * setting decides whether the bucket's owner deletes the objects along with the bucket.
 */
export function appliesTo(bucket: Origin, field: SettingField): boolean {
  return field !== "emptyOnDelete" || isOwned(bucket);
}

type Origin = Pick<BucketOutputs, "adopted" | "existingBucketId" | "takeOwnershipFrom">;

/** True if the bucket existed before this resource, even if the stack has since taken ownership of it. */
export function isAdopted({ adopted, existingBucketId }: Origin): boolean {
  return adopted || existingBucketId !== undefined;
}

/**
 * The settings whose value in the state is known to be the last one written to the store. The update sends those values
 * to the driver, which uses them to recognize a stale read from the store.
 */
export function knownFields(ctx: RunContext, olds: BucketOutputs, news: BucketInputs): SettingField[] {
  const isCertain = !isIncomplete(olds) && !mayBeOverwritten(ctx, olds, news);
  // A stale read can show versioning as never enabled, and the driver would then skip suspending it. So when the
  // program turns versioning off, the state's `versioning: true` is sent even if it may never have been written.
  return declaredFields(olds.settings).filter(
    (field) =>
      appliesTo(olds, field) &&
      (isCertain ||
        (field === "versioning" && olds.settings?.versioning === true && news.settings?.versioning !== true)),
  );
}

/**
 * True if this update or another resource can change settings that the program has left as they were. Resent
 * parameters can overwrite them, and a transfer of ownership turns `emptyOnDelete` off.
 */
export function mayBeOverwritten(ctx: RunContext, olds: BucketOutputs, news: BucketInputs): boolean {
  return (
    lostSetting(ctx, olds) ||
    parametersChanged(olds, news) ||
    olds.parametersUnsettled === true ||
    olds.takeOwnershipFrom !== news.takeOwnershipFrom
  );
}

/** The settings that the program declares differently than the state does. */
export function changedFields(olds: BucketOutputs, news: BucketInputs): SettingField[] {
  const [before, after] = [olds.settings ?? {}, news.settings ?? {}];
  const [stored, wanted] = [toWire(before, olds.name), toWire(after, olds.name)];
  return settingFields.filter(
    (field) =>
      declaredFields(before).includes(field) !== declaredFields(after).includes(field) ||
      !sameSetting(field, stored, wanted),
  );
}

/**
 * Lists the settings that may differ from the store in outputs whose settings are not fully applied, so that `review`
 * can trust the others. Adds no list if the old state already leaves open which settings differ.
 */
export function withUncertain<Outputs extends { readonly __managedSettings?: unknown }>(
  outputs: Outputs,
  olds: BucketOutputs,
  fields: readonly SettingField[],
): Outputs {
  const earlier = olds.__managedSettings === undefined ? [] : olds.__uncertainSettings;
  if (outputs.__managedSettings === undefined || earlier === undefined || olds.bucketMissing === true)
    return outputs;
  return { ...outputs, __uncertainSettings: [...new Set([...earlier, ...fields])] };
}
