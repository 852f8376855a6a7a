// Which settings a resource manages, and whether the store is known to have their values.
import { declaredFields } from "../../contracts/extension/declared";
import type { SettingField } from "../../contracts/extension/fields";
import type { RunContext } from "../../run/context";
import { identifyBucket, type ResourceId } from "../../run/resource-id";
import type { BucketSetting } from "../../run/setting-writers";
import { parametersChanged } from "../shared-plan";
import { isOwned, type BucketInputs, type BucketOutputs } from "./state";

/** The settings that this resource may have written, and must remove once the program no longer declares them. */
export function managedFields(olds: BucketOutputs): readonly SettingField[] {
  return olds.__managedSettings ?? declaredFields(olds.settings);
}

/** True if the store may lack the stored settings, because an update failed or the bucket went missing. */
export function isIncomplete(olds: BucketOutputs): boolean {
  return olds.__managedSettings !== undefined || olds.bucketMissing === true;
}

/**
 * True if another resource of this run may have taken away a setting that this one has had since an earlier run. It has
 * either removed the setting, or created the adopted bucket again, as `--replace` does for a lost bucket.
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

export function settingOf({ driver, name, bucketId }: BucketOutputs, field: string): BucketSetting {
  return { driver, ids: [name, bucketId ?? name], field };
}

/**
 * False for `emptyOnDelete` on an adopted bucket. Writing it there would change what the delete of the bucket's owner
 * does.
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
 * The settings whose stored value is known to be the last one written. The driver gets those values to recognize a
 * stale read.
 */
export function knownFields(ctx: RunContext, olds: BucketOutputs, news: BucketInputs): SettingField[] {
  const isCertain =
    !isIncomplete(olds) &&
    !lostSetting(ctx, olds) &&
    !parametersChanged(olds, news) &&
    olds.parametersUnsettled !== true &&
    olds.takeOwnershipFrom === news.takeOwnershipFrom;
  // A stale read can show versioning as never enabled, and the driver would then skip suspending it. So when the program
  // turns versioning off, the stored `true` is sent even if it is uncertain.
  return declaredFields(olds.settings).filter(
    (field) =>
      appliesTo(olds, field) &&
      (isCertain ||
        (field === "versioning" && olds.settings?.versioning === true && news.settings?.versioning !== true)),
  );
}
