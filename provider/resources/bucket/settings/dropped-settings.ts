// DATA-013: the expiry or public access that a program drops while its bucket is released ends when the resource returns,
// as it would in an update. The state is gone by then, so the release lists those settings in the bucket's record.
import type { ManagedSettings } from "../../../../gen/extension.v1/pulumicosi/extension/v1/extension";
import { toWire } from "../../../contracts/extension/convert";
import { declaredFields } from "../../../contracts/extension/declared";
import type { SettingField } from "../../../contracts/extension/fields";
import { settingPath } from "../../../contracts/extension/in-force";
import {
  lastingFields,
  listsSetting,
  listsValue,
  unreleasedMark,
} from "../../../contracts/extension/released-settings";
import { settingTable } from "../../../contracts/extension/setting-table";
import { storeScope } from "../../../driver/call/store-scope";
import { FailedResourceError, withProperties } from "../../../pulumi/failed";
import type { RunContext } from "../../../run/context";
import { errorText } from "../../../util/error-text";
import { listedIn } from "../../../util/overrides";
import { ownParameters } from "../creating/class-parameters";
import type { BucketOutputs, CheckedInputs } from "../state";
import { isIncomplete, managedFields } from "./managed-settings";
import { maskSettings } from "./secret-settings";
import { SettingsWriter } from "./settings-writer";
import { readSetting, warnOfUndeclaredSettings } from "./stored-settings";
import { keepVariable } from "./undo-added";

/** The lasting settings that a release records. `undefined` keeps the record's list, which a return has yet to use. */
export function settingsToRecord(ctx: RunContext, olds: BucketOutputs): ManagedSettings | undefined {
  const { bucketId, __driftedSettings: drifted = [], __uncertainSettings: uncertain = lastingFields } = olds;
  if (bucketId === null || olds.__releasedSettings !== undefined) return undefined;
  maskSettings(ctx, olds);
  // After drift, the state has the value of an administrator, which a return must leave.
  const fields = managedFields(olds).filter(
    (field) => lastingFields.includes(field) && !drifted.includes(field),
  );
  return {
    fields,
    uncertainFields: isIncomplete(olds) ? fields.filter((field) => uncertain.includes(field)) : [],
    settings: fields.length === 0 ? undefined : toWire(olds.settings ?? {}, bucketId),
    parameters: olds.existingBucketId === undefined ? ownParameters(olds) : {},
  };
}

/**
 * Call after a create or an update. If it has returned to an existing bucket, warns of the settings that stay although
 * the program does not declare them, and names those that end.
 *
 * @returns The settings to remove: those that the resource no longer declares, and that still have its value.
 * @throws FailedResourceError if such a setting cannot be read. The next update tries again.
 */
export async function findDroppedSettings(
  ctx: RunContext,
  olds: BucketOutputs | undefined,
  inputs: CheckedInputs,
  outs: BucketOutputs,
): Promise<SettingField[]> {
  const released = releasedSettings(olds);
  if (released === undefined) return [];
  const own = ownParameters(inputs);
  const isDeclared = (field: SettingField) =>
    declaredFields(inputs.settings).includes(field) || (settingTable[field].parameter ?? field) in own;
  const undeclared = lastingFields.filter((one) => listsSetting(released, one) && !isDeclared(one));
  const isKept =
    listedIn(keepVariable).includes(outs.bucketId ?? "") ||
    (undeclared.length > 0 && olds === undefined && (await mayBeOutdated(ctx, inputs, released)));
  const dropped: SettingField[] = [];
  try {
    for (const field of isKept ? [] : undeclared) {
      const stored = await readSetting(ctx, inputs, outs, field);
      if (stored !== undefined && listsValue(released, field, stored)) dropped.push(field);
    }
  } catch (error) {
    const text =
      "The bucket may still have a setting that its resource no longer declares. Run pulumi up to remove it.";
    const outputs = { ...outs, __managedSettings: [...(olds ? managedFields(olds) : [])] };
    const failure = new FailedResourceError(`${errorText(error)} ${text}`, inputs.name, outputs, {
      cause: error,
    });
    throw withUnfinishedReturn(failure, olds);
  }
  await warnOfUndeclaredSettings(ctx, inputs, outs, { except: dropped, includesQuota: true });
  if (dropped.length > 0) {
    ctx.log.info(
      `Removing ${dropped.map(settingPath).join(", ")} from the retained bucket ${outs.bucketId}. Its resource declared ` +
        "that before it left the bucket, and no longer does.",
    );
  }
  return dropped;
}

/** True if the stack may have completed its return before this create. An equal value is then somebody else's. */
async function mayBeOutdated({ state }: RunContext, { name, driver }: CheckedInputs, released: string) {
  if (!released.startsWith(unreleasedMark)) return false;
  const stored = await state.read();
  return stored === undefined || stored.createdBucket(name, driver.seed) !== undefined;
}

/** Marks the outputs of a create or update that has failed before {@link findDroppedSettings} could finish. */
export function withUnfinishedReturn(error: unknown, olds: BucketOutputs | undefined): unknown {
  const __releasedSettings = releasedSettings(olds);
  return __releasedSettings === undefined
    ? error
    : withProperties(error, (outputs) => ({ ...outputs, __releasedSettings }));
}

/**
 * Writes the settings, and removes the dropped ones. One that stays, after a failure or under `--target`, does not
 * become a managed setting, so the next update decides about it again.
 */
export function writeSettings(
  ctx: RunContext,
  olds: BucketOutputs | undefined,
  inputs: CheckedInputs,
  outs: BucketOutputs,
  dropped: readonly SettingField[],
): Promise<BucketOutputs> {
  const __releasedSettings = releasedSettings(olds);
  const withRemaining = <Outputs extends Pick<BucketOutputs, "__managedSettings">>(outputs: Outputs) => {
    const { __managedSettings: managed = [] } = outputs;
    const __managedSettings = managed.filter((field) => !dropped.includes(field));
    if (__releasedSettings === undefined || __managedSettings.length === managed.length) return outputs;
    return { ...outputs, __managedSettings, __releasedSettings };
  };
  return new SettingsWriter(ctx, olds, inputs, outs, dropped)
    .writeAll()
    .then(withRemaining, (error: unknown) => {
      throw withProperties(error, withRemaining);
    });
}

/** `undefined` unless this operation returns to an existing bucket, or completes such a return. */
function releasedSettings(olds: BucketOutputs | undefined): string | undefined {
  // An update also repeats the create to send new parameters.
  return (olds?.bucketId ?? null) === null
    ? storeScope.getStore()?.releasedSettings
    : olds?.__releasedSettings;
}
