// The `settings` of a bucket and their drift. No call is made for a bucket without settings.
import type * as pulumi from "@pulumi/pulumi";
import { status } from "@grpc/grpc-js";
import { idlePurgeWithoutRecord } from "../../../contracts/driver-texts";
import { extensionClient } from "../../../contracts/extension/client";
import { toWire, withStoredValue } from "../../../contracts/extension/convert";
import { declaredFields, requiredCapabilities } from "../../../contracts/extension/declared";
import { sameSetting, settingFields, type SettingField } from "../../../contracts/extension/fields";
import { describeRelease, settingsInForce } from "../../../contracts/extension/in-force";
import { settingTable } from "../../../contracts/extension/setting-table";
import { hasCode } from "../../../driver/call/outcome";
import { CheckFailures } from "../../../pulumi/check-failures";
import { withProperties } from "../../../pulumi/failed";
import type { RunContext } from "../../../run/context";
import type { DeleteStep, DiffStep } from "../../../run/steps";
import { errorText } from "../../../util/error-text";
import { step } from "../../../util/errors";
import { describeResource, identifyBucket } from "../../../run/resource-id";
import { containsUnknown, isUnknown, sameValue } from "../../../util/values";
import { isBundledS3Driver, recordedUnsupported, requireCapabilities } from "../../driver/capabilities";
import { connect } from "../../driver/driver-reference";
import { refreshLimitSeconds } from "../../store/store-presence";
import { storeScope } from "../../../driver/call/store-scope";
import { warnOfMissingBucket } from "../checking/missing-bucket";
import { parametersChanged } from "../../shared-plan";
import { withEarlierRecord } from "./added-record";
import { withOverwritten } from "./overwritten-settings";
import {
  checked,
  isOwned,
  type BucketHistory,
  type BucketInputs,
  type BucketOutputs,
  type CheckedInputs,
} from "../state";
import { create, update } from "../lifecycle";
import {
  appliesTo,
  changedFields,
  isIncomplete,
  lostSetting,
  managedFields,
  mayBeOverwritten,
  resourceOf,
  settingOf,
  withUncertain,
} from "./managed-settings";
import { explain, irreversibleLock, warnOfIdlePurge } from "./settings-errors";
import { warnOfTighterParameters } from "./tighter-quota";
import { targetOf } from "../target";
import { validateSettings } from "./validate-settings";
import { select, split } from "../../../util/select";
import { storeAddress } from "../checking/store-name";
import { guardNewFilters, withDeclaredRules } from "./declared-rules";
import { findDroppedSettings, withUnfinishedReturn, writeSettings } from "./dropped-settings";
import { readStored, warnOfUndeclaredSettings } from "./stored-settings";

/** Adds the problems of the settings to the result of `check`. */
export function checkSettings(
  ctx: RunContext,
  olds: Partial<BucketInputs>,
  news: BucketInputs,
  history: BucketHistory,
  { inputs = news, failures: earlier = [] }: pulumi.dynamic.CheckResult<BucketInputs>,
): pulumi.dynamic.CheckResult<BucketInputs> {
  if (hasIdlePurge(news) && !hasIdlePurge(olds)) warnOfIdlePurge(ctx, inputs.name ?? news.logicalName);
  const failures = [...earlier, ...checkValues(ctx, olds, news)];
  if (failures.length === 0) guardNewFilters(inputs, history);
  return { inputs, failures: failures.length > 0 ? failures : checkSoleWriter(ctx, inputs, history) };
}

/** True if a bucket that is not replaced needs an update to repair its settings. */
export function diffSettings(
  ctx: RunContext,
  olds: BucketOutputs,
  news: BucketInputs,
  { reason }: Pick<DiffStep, "reason">,
): boolean {
  // A missing bucket only gets a warning here, because the engine also calls `diff` during a refresh, which must
  // succeed. The error comes from `update`.
  if (olds.bucketMissing === true) warnOfMissingBucket(ctx, olds);
  // Object lock cannot be turned off, so removing it from the program is rejected. After a failed update, the state
  // does not show whether the lock was enabled. `updateWithSettings` then asks the store instead.
  if (reason === "program" && !isIncomplete(olds) && removesObjectLock(ctx, olds, news))
    throw irreversibleLock(olds);
  return isIncomplete(olds) || olds.__releasedSettings !== undefined || lostSetting(ctx, olds);
}

/** Creates or adopts the bucket, then writes its settings. */
export async function createWithSettings(
  ctx: RunContext,
  news: BucketInputs,
): Promise<pulumi.dynamic.CreateResult<BucketOutputs>> {
  const inputs = checked(ctx, news);
  const hasSettings = declaredFields(inputs.settings).length > 0;
  if (hasSettings) await requireSupport(ctx, inputs);
  const { id, outs } = await create(ctx, news).catch((error: unknown) => {
    throw withUnfinishedReturn(hasSettings ? withUnwrittenSettings(error, []) : error, undefined);
  });
  const dropped = await findDroppedSettings(ctx, undefined, inputs, outs);
  if (!hasSettings && dropped.length === 0) return { id, outs };
  return { id, outs: await writeSettings(ctx, undefined, inputs, outs, dropped) };
}

/** Updates the bucket, then writes its settings unless they are current. */
export async function updateWithSettings(
  ctx: RunContext,
  olds: BucketOutputs,
  news: BucketInputs,
): Promise<{ outs: BucketOutputs }> {
  const inputs = checked(ctx, news);
  const resends = parametersChanged(olds, news) || olds.parametersUnsettled === true;
  const hasSettings = managedFields(olds).length + declaredFields(news.settings).length > 0;
  // Verify that the bucket exists: `readStored` throws `BucketMissing` otherwise. Resending parameters repeats the
  // create call, which would silently recreate a deleted bucket.
  const canBeAsked = hasSettings || isBundledS3Driver(inputs.driver);
  if (olds.bucketMissing === true || (resends && canBeAsked)) await readStored(ctx, inputs, olds, []);
  if (olds.bucketMissing === true && isOwned(olds)) await warnOfUndeclaredSettings(ctx, inputs, olds);
  if (removesObjectLock(ctx, olds, news) && (await readStored(ctx, inputs, olds, ["objectLock"]))?.objectLock)
    throw irreversibleLock(olds);
  const rewritesAll = mayBeOverwritten(ctx, olds, news);
  const isCurrent = !rewritesAll && !isIncomplete(olds) && sameValue(olds.settings, news.settings);
  const writes = hasSettings && !isCurrent;
  if (writes) await requireSupport(ctx, inputs);
  const uncertain = rewritesAll ? [...settingFields] : changedFields(olds, news);
  try {
    const updated = await update(ctx, olds, news).catch((error: unknown) => {
      const failure = withProperties(withUnfinishedReturn(error, olds), (outputs) =>
        withHistory(outputs, olds),
      );
      throw writes ? withUnwrittenSettings(failure, managedFields(olds)) : failure;
    });
    const outs = withHistory(updated.outs, olds);
    warnOfTighterParameters(ctx, olds, outs);
    const dropped = await findDroppedSettings(ctx, olds, inputs, outs);
    if (!writes && dropped.length === 0) return { outs };
    uncertain.push(...dropped);
    const written = await writeSettings(ctx, olds, inputs, outs, dropped);
    return { outs: withUncertain(written, olds, uncertain) };
  } catch (error) {
    throw withProperties(error, (outputs) => withUncertain(outputs, olds, uncertain));
  }
}

/** Keeps what the state records about the settings that the bucket had before this resource wrote them. */
function withHistory<Outputs extends object>(outputs: Outputs, olds: BucketOutputs): Outputs {
  return withEarlierRecord(withOverwritten(outputs, olds), olds);
}

/** Rejects a setting that the driver does not support, before the bucket is created or changed. */
function requireSupport(ctx: RunContext, inputs: CheckedInputs): Promise<unknown> {
  const { driver, name, settings = {} } = inputs;
  const target = targetOf(ctx, inputs, name);
  return requireCapabilities(ctx, driver, target, requiredCapabilities(settings), storeAddress(inputs));
}

/**
 * Adds `__managedSettings` to the outputs of a failed create or update. Those outputs contain the program's settings,
 * although the store has not received them. Any `__managedSettings`, even an empty one, makes the next update write
 * them.
 *
 * @param managed The settings that this resource may have written earlier.
 */
function withUnwrittenSettings(error: unknown, managed: readonly SettingField[]): unknown {
  return withProperties(error, (outputs) => ({ ...outputs, __managedSettings: [...new Set(managed)] }));
}

/** For a refresh: returns the state, with the settings that have drifted replaced by the store's values. */
export async function refreshSettings(
  ctx: RunContext,
  olds: BucketOutputs | undefined,
): Promise<BucketOutputs | undefined> {
  if (olds?.schemaVersion === undefined) return olds;
  return withHistory(withDeclaredRules(await refresh(ctx, olds), olds), olds);
}

/** True if `emptyOnDelete` is set on an adopted bucket, where it has no effect. */
function hasIdlePurge(inputs: Partial<BucketInputs>): boolean {
  return inputs.settings?.emptyOnDelete === true && !isUnknown(inputs.existingBucketId) && !isOwned(inputs);
}

function checkValues(ctx: RunContext, olds: Partial<BucketInputs>, news: BucketInputs) {
  const { settings, driver } = news;
  if (settings === undefined || isUnknown(settings)) return [];
  const failures = new CheckFailures();
  validateSettings(failures, settings);
  const inUse = requiredCapabilities(olds.settings);
  const added = requiredCapabilities(settings).filter((name) => !inUse.includes(name));
  failures.validate(
    "settings:",
    added,
    () => recordedUnsupported(ctx, driver, added, storeAddress(news)),
    "UnsupportedFeature",
  );
  return failures.result(news).failures ?? [];
}

/** Rejects a setting that another resource declares for the same bucket. Unknown values are checked in the update. */
function checkSoleWriter(ctx: RunContext, inputs: BucketInputs, { stored }: BucketHistory) {
  const { driver, name, existingBucketId, settings, parent } = inputs;
  const id = existingBucketId ?? name;
  if (id === undefined || containsUnknown([id, settings, parent])) return [];
  const failures = new CheckFailures();
  // A replacement is checked twice. After a rename, its first `check` has declared the settings under the stored name,
  // and that declaration must not count as another resource's.
  const former = stored && resourceOf(stored);
  // `parameters` can set an expiry too, so those settings are also recorded as declared. After a rename, the delete of
  // the old state entry would otherwise warn that no resource manages the expiry any more.
  const byParameters = settingsInForce({}, existingBucketId === undefined ? inputs.parameters : {}).map(
    ({ field }) => field,
  );
  // If the first `check` of a replacement kept the old bucket's name, it recorded the new settings under that name. The
  // old bucket will never get them, so those declarations are withdrawn.
  if (stored?.name !== undefined && stored.name !== id) {
    for (const field of [...byParameters, ...declaredFields(settings)])
      ctx.settingWriters.withdraw({ driver, ids: [stored.name], field }, resourceOf(stored));
  }
  for (const field of byParameters)
    ctx.settingWriters.declare({ driver, ids: [id], field }, resourceOf(inputs));
  for (const field of declaredFields(settings)) {
    if (!appliesTo({ ...inputs, adopted: false }, field)) continue;
    const setting = { driver, ids: [id], field };
    const other = ctx.settingWriters.declaredBy(setting, resourceOf(inputs));
    ctx.settingWriters.declare(setting, resourceOf(inputs));
    if (other === undefined || other === former) continue;
    failures.add("settings:", [
      `${field} of this bucket is also set by the resource ${describeResource(other)}, and each would overwrite the other.`,
      step("Set it in only one of them.", { do: "removeSetting", field }),
    ]);
  }
  return failures.result(inputs).failures ?? [];
}

/**
 * Warns of settings, such as an expiry or public access, that stay in force in a retained bucket after its resource is
 * deleted. A setting that another resource declares is left out, except in a replacement that deletes first: if the
 * create then fails, no resource manages the setting, and no later run can warn of it.
 */
export function warnOfReleasedSettings(
  ctx: RunContext,
  olds: BucketOutputs,
  { removal }: Pick<DeleteStep, "removal">,
): void {
  if (olds.bucketId === null) return;
  const unwritten: readonly string[] = settingFields.filter((field) => !managedFields(olds).includes(field));
  // A setting that the store has rejected does not override the parameter for the same field.
  const [, written] = split(olds.settings ?? {}, (key) => unwritten.includes(key));
  const declared = settingsInForce(written, olds.existingBucketId === undefined ? olds.parameters : {});
  // The resource no longer declares these settings, but a failed update has left them in the store.
  const pending = managedFields(olds)
    .filter(
      (field) => settingTable[field].lasting !== undefined && !declaredFields(olds.settings).includes(field),
    )
    .map((field) => ({ field, path: `settings.${field}` }));
  const lasting = [...declared, ...pending].filter(({ field }) => !unwritten.includes(field));
  const undeclared = lasting.filter(
    ({ field }) => ctx.settingWriters.declaredBy(settingOf(olds, field)) === undefined,
  );
  const named = removal === "deleteFirst" ? lasting : undeclared;
  if (named.length === 0) return;
  const { stays, remedy } = describeRelease(named);
  const next =
    undeclared.length > 0 ? remedy : "If this update succeeds, the program still manages those settings";
  ctx.log.warn("bucket", olds.bucketId, `is released and ${stays}. ${next}.`);
}

/**
 * Call before a delete. Turns `emptyOnDelete` off in the store if the update that should have done so has failed.
 * Otherwise the driver would still delete the bucket's objects.
 */
export async function syncEmptyOnDelete(
  ctx: RunContext,
  olds: BucketOutputs,
  bucketId: string,
): Promise<void> {
  if (!isDisablingEmptyOnDelete(olds)) return;
  const client = extensionClient(connect(ctx, olds.driver), targetOf(ctx, olds, bucketId));
  const settings = toWire(select(olds.settings ?? {}, ["emptyOnDelete"]), bucketId);
  try {
    await client.updateBucketSettings({
      bucketId,
      fields: ["emptyOnDelete"],
      settings,
      applied: undefined,
      appliedFields: [],
    });
  } catch (error) {
    if (!hasCode(error, status.NOT_FOUND)) throw error;
  }
}

function isDisablingEmptyOnDelete({ __managedSettings: managed, settings }: BucketOutputs): boolean {
  if (managed === undefined || settings?.emptyOnDelete === true) return false;
  return settings?.emptyOnDelete === false || managed.includes("emptyOnDelete");
}

/** True if a refresh keeps the state's `emptyOnDelete`, whatever the store has. Warns if the setting has no effect. */
function ignoresPurgeDrift(ctx: RunContext, olds: BucketOutputs): boolean {
  // If a failed update has left the setting on in the store, the next update or delete must still turn it off.
  if (isDisablingEmptyOnDelete(olds)) return true;
  // The store keeps the setting in the ownership record. Without that record, no update could repair it.
  const isIdle = olds.settings?.emptyOnDelete === true && storeScope.getStore()?.record === "none";
  if (isIdle) ctx.log.warn("bucket", olds.name, idlePurgeWithoutRecord);
  return isIdle;
}

/** Replaces drifted settings with the store's values, so that the next preview shows the difference. */
async function refresh(ctx: RunContext, olds: BucketOutputs): Promise<BucketOutputs> {
  const { name, driver, bucketId, settings = {} } = olds;
  const fields = managedFields(olds).filter((field) => appliesTo(olds, field));
  if (bucketId === null || (fields.length === 0 && driver.verifyCredentials !== true)) return olds;
  const presence = storeScope.getStore()?.presence;
  if (presence === "unknown") return olds;
  if (presence === "missing") return { ...olds, bucketMissing: true };
  try {
    const target = { ...targetOf(ctx, olds, bucketId), limitSeconds: refreshLimitSeconds };
    const reply = await extensionClient(connect(ctx, driver), target).getBucketSettings({ bucketId, fields });
    const stored = reply.settings ?? toWire({}, bucketId);
    const recorded = toWire(settings, bucketId);
    const ignored = ignoresPurgeDrift(ctx, olds) ? "emptyOnDelete" : undefined;
    const drifted = fields.filter((field) => field !== ignored && !sameSetting(field, recorded, stored));
    const refreshed = { ...olds };
    delete refreshed.bucketMissing;
    if (drifted.length === 0) return refreshed;
    ctx.log.warn(
      "bucket",
      name,
      `${drifted.join(", ")} changed in the store. Run pulumi up to apply the program's settings.`,
    );
    // If someone has turned `emptyOnDelete` on in the store, copying that into the state would let a destroy delete the
    // objects.
    const copied = drifted.filter((field) => field !== "emptyOnDelete" || stored.emptyOnDelete !== true);
    const outputs = {
      ...refreshed,
      ...((copied.length < drifted.length || drifted.some(mustBeRewritten)) && {
        __managedSettings: [...managedFields(olds)],
      }),
      ...(drifted.some(mustBeRewritten) && {
        __driftedSettings: [...new Set([...(olds.__driftedSettings ?? []), ...drifted])],
      }),
      settings: copied.reduce((all, field) => withStoredValue(all, field, stored), settings),
    };
    return withUncertain(outputs, olds, drifted);
  } catch (error) {
    if (hasCode(error, status.NOT_FOUND)) {
      // Dropping the resource from the state would make the next update create an empty bucket.
      ctx.log.warn("bucket", name, errorText(explain(olds, error)));
      return { ...olds, bucketMissing: true };
    }
    if (fields.length > 0 || !hasCode(error, status.UNIMPLEMENTED)) {
      ctx.log.warn(
        "bucket",
        name,
        `could not be checked for drift, so its state is unchanged. ${errorText(error)}`,
      );
    }
    return olds;
  }
}

/**
 * True for an expiry or public access. A refresh may have read a stale value of such a setting. If the program then
 * declares that same value, the update must still write it, or the store could keep the expiry or stay public.
 */
function mustBeRewritten(field: SettingField): boolean {
  return settingTable[field].lasting !== undefined;
}

function removesObjectLock(ctx: RunContext, olds: BucketOutputs, { settings }: BucketInputs): boolean {
  return (
    managedFields(olds).includes("objectLock") &&
    !isUnknown(settings) &&
    !settings?.objectLock &&
    !ctx.settingWriters.mayBeSkipped("objectLock", ctx.steps.of(identifyBucket(olds)).options) &&
    ctx.settingWriters.declaredBy(settingOf(olds, "objectLock"), resourceOf(olds)) === undefined
  );
}
