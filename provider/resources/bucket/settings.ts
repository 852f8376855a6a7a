// The `settings` of a bucket and their drift. No call is made for a bucket without settings.
import type * as pulumi from "@pulumi/pulumi";
import { status } from "@grpc/grpc-js";
import { extensionClient } from "../../contracts/extension/client";
import { AppliedSettings } from "../../contracts/extension/applied";
import { toWire, withStoredValue } from "../../contracts/extension/convert";
import { declaredFields, requiredCapabilities } from "../../contracts/extension/declared";
import {
  hasEffect,
  sameSetting,
  settingFields,
  type SettingField,
  type WireSettings,
} from "../../contracts/extension/fields";
import { describeRelease, settingsInForce, type LastingSetting } from "../../contracts/extension/in-force";
import { settingTable } from "../../contracts/extension/setting-table";
import { hasCode, outcomeIsUnknown } from "../../driver/call/outcome";
import { CheckFailures } from "../../pulumi/check-failures";
import { FailedResourceError, withProperties } from "../../pulumi/failed";
import type { RunContext } from "../../run/context";
import type { DeleteStep } from "../../run/steps";
import type { BucketSetting } from "../../run/setting-writers";
import { errorText } from "../../util/error-text";
import { CosiError } from "../../util/errors";
import { describeResource, identifyBucket, type ResourceId } from "../../run/resource-id";
import { containsUnknown, isUnknown, sameValue } from "../../util/values";
import { recordedUnsupported, requireCapabilities } from "../driver/capabilities";
import { connect } from "../driver/driver-reference";
import { refreshLimitSeconds } from "../store/store-presence";
import { storeScope } from "../../driver/call/store-scope";
import { aliasesOf } from "./aliases";
import { explanationOf, missingBucket, warnOfMissingBucket } from "./missing-bucket";
import { parametersChanged } from "../shared-plan";
import { reportOverwritten, withOverwritten, type Overwritten } from "./overwritten-settings";
import { adoptionSteps } from "./plan-errors";
import {
  checked,
  isOwned,
  type BucketHistory,
  type BucketInputs,
  type BucketOutputs,
  type CheckedInputs,
} from "./state";
import { withoutSetting } from "./secret-settings";
import { withStackOwners } from "./stack-owners";
import { targetOf } from "./target";
import { validateSettings } from "./validate-settings";
import { withdrawnAccess } from "./withdrawn-access";
import { select } from "../../util/select";
import { storeAddress } from "./store-name";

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
  return { inputs, failures: failures.length > 0 ? failures : checkSoleWriter(ctx, inputs, history) };
}

/** True if a bucket that is not replaced needs an update to repair its settings. */
export function diffSettings(
  ctx: RunContext,
  olds: BucketOutputs,
  news: BucketInputs,
  isDeclared: boolean,
): boolean {
  // The engine also calls `diff` during a refresh, which must not fail.
  if (olds.bucketMissing === true) warnOfMissingBucket(ctx, olds);
  // After a failed update, only the store knows whether the lock was enabled, so `update` checks it.
  if (isDeclared && !isIncomplete(olds) && removesObjectLock(ctx, olds, news)) throw irreversibleLock(olds);
  return isIncomplete(olds) || lostSetting(ctx, olds);
}

/** Runs the update of a bucket, then writes its settings unless they are current. */
export async function updateSettingsAfter(
  ctx: RunContext,
  olds: BucketOutputs,
  news: BucketInputs,
  updateBucket: () => Promise<{ outs?: BucketOutputs }>,
): Promise<{ outs?: BucketOutputs }> {
  const inputs = checked(ctx, news);
  const update = async () => {
    const { outs } = await updateBucket().catch((error: unknown) => {
      throw withProperties(error, (outputs) => withOverwritten(outputs, olds));
    });
    return outs === undefined ? {} : { outs: withOverwritten(outs, olds) };
  };
  // Resent parameters would recreate a deleted bucket, and can overwrite settings.
  const resends = parametersChanged(olds, news) || olds.parametersUnsettled === true;
  const hasSettings = managedFields(olds).length + declaredFields(news.settings).length > 0;
  if (olds.bucketMissing === true || (resends && hasSettings)) await readStored(ctx, inputs, olds, []);
  if (olds.bucketMissing === true && isOwned(olds)) await warnOfUndeclaredSettings(ctx, inputs, olds);
  if (removesObjectLock(ctx, olds, news) && (await readStored(ctx, inputs, olds, ["objectLock"]))?.objectLock)
    throw irreversibleLock(olds);
  // A transfer turns emptyOnDelete off.
  const isCurrent =
    olds.takeOwnershipFrom === news.takeOwnershipFrom &&
    !resends &&
    !isIncomplete(olds) &&
    !lostSetting(ctx, olds) &&
    sameValue(olds.settings, news.settings);
  return isCurrent ? update() : applySettingsAfter(ctx, olds, inputs, update);
}

/** The state with the settings that the store has. */
export async function refreshSettings(
  ctx: RunContext,
  olds: BucketOutputs | undefined,
): Promise<BucketOutputs | undefined> {
  return olds?.schemaVersion === undefined ? olds : withOverwritten(await refresh(ctx, olds), olds);
}

function hasIdlePurge(inputs: Partial<BucketInputs>): boolean {
  return inputs.settings?.emptyOnDelete === true && !isUnknown(inputs.existingBucketId) && !isOwned(inputs);
}

function warnOfIdlePurge({ log }: RunContext, name: string): void {
  log.warn(
    "bucket",
    name,
    "settings.emptyOnDelete has no effect, because an adopted bucket is never deleted.",
  );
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
  // A replacement is checked twice, and after an alias the first check has the name from the state.
  const former = stored && resourceOf(stored);
  // After a rename, the bucket's parameters are still declared.
  const byParameters = settingsInForce({}, existingBucketId === undefined ? inputs.parameters : {}).map(
    ({ field }) => field,
  );
  // The first check also declared the new inputs for the bucket that is replaced.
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
    failures.add(
      "settings:",
      `${field} of this bucket is also set by the resource ${describeResource(other)}, and each would overwrite the other. Set it in only one of them.`,
    );
  }
  return failures.result(inputs).failures ?? [];
}

/** Runs a create or update, then writes the declared settings and removes those that are no longer declared. */
export async function applySettingsAfter<Result extends { outs?: BucketOutputs }>(
  ctx: RunContext,
  olds: BucketOutputs | undefined,
  inputs: CheckedInputs,
  operation: () => Promise<Result>,
): Promise<Result> {
  const { name, driver, settings = {} } = inputs;
  const declared = declaredFields(settings);
  const managed = new Set(olds && managedFields(olds));
  if (declared.length + managed.size === 0) return operation();
  await requireCapabilities(
    ctx,
    driver,
    targetOf(ctx, inputs, name),
    requiredCapabilities(settings),
    storeAddress(inputs),
  );

  const incomplete = (outputs: object) => ({ ...outputs, __managedSettings: [...managed] });
  const result = await operation().catch((error: unknown) => {
    throw withProperties(error, incomplete);
  });
  const { outs } = result;
  if (!outs?.bucketId) throw new Error(`Bucket ${name} has no id after a successful operation.`);
  const { bucketId } = outs;
  if (settings.emptyOnDelete === true && !appliesTo(outs, "emptyOnDelete")) warnOfIdlePurge(ctx, name);

  const client = (stackOwners?: string[]) =>
    extensionClient(connect(ctx, driver), { ...targetOf(ctx, inputs, bucketId), stackOwners });
  const wanted = toWire(settings, bucketId);
  let overwritten: Overwritten = {};
  const failed = (error: unknown, field?: SettingField) =>
    new FailedResourceError(
      errorText(explain(outs, error, field && { inputs, field })),
      name,
      incomplete(withOverwritten(outs, olds, overwritten)),
      { cause: error },
    );

  // A bucket that this call has created has no earlier values. One that was missing may have any.
  const isNew = olds === undefined && !isAdopted(outs);
  const readOverwritten = async (written: readonly SettingField[]): Promise<void> => {
    const fields = declared.filter(
      (field) =>
        written.includes(field) &&
        field !== "emptyOnDelete" &&
        (!managed.has(field) || olds?.bucketMissing === true),
    );
    if (isNew || fields.length === 0) return;
    try {
      const { settings: stored = wanted } = await client().getBucketSettings({ bucketId, fields });
      const isProtected = inputs.protectData && isAdopted(outs);
      overwritten = {
        ...overwritten,
        ...reportOverwritten(ctx, name, { fields, stored, wanted, isProtected }),
      };
    } catch (error) {
      throw failed(error);
    }
  };

  const applied = new AppliedSettings(olds && knownFields(ctx, olds, inputs), olds?.settings, bucketId);
  const kept: SettingField[] = [];
  const write = async (field: SettingField, value: WireSettings): Promise<void> => {
    if (!declared.includes(field)) {
      const own = settingOf({ ...outs, driver }, field);
      const setting = { ...own, ids: [...own.ids, ...(await aliasesOf(ctx, { ...outs, driver }, bucketId))] };
      // The setting has moved to another resource.
      if (ctx.settingWriters.declaredBy(setting, resourceOf(inputs)) !== undefined) return;
      if (ctx.settingWriters.mayBeSkipped(field, ctx.steps.of(identifyBucket(inputs)).options)) {
        if (!kept.includes(field)) kept.push(field);
        return;
      }
      ctx.settingWriters.recordRemoval(setting, resourceOf(inputs));
    }
    const request = { bucketId, fields: [field], settings: value, ...applied.before(field, declared) };
    const send = (stackOwners?: string[]) => client(stackOwners).updateBucketSettings(request);
    const isGuarded = inputs.protectData && !isOwned(outs);
    const { warnings } = await (isGuarded ? withStackOwners(ctx, inputs, bucketId, send) : send());
    applied.note(field, value);
    // An undeclared field that is still managed after a failure is reported as possibly in force.
    if (declared.includes(field)) managed.add(field);
    else if (value === wanted && settingTable[field].lasting !== undefined) managed.delete(field);
    for (const warning of warnings) ctx.log.warn("bucket", name, warning);
  };
  // One call per field shows which ones a failed update wrote. Reverting the program must not remove the others.
  const tryWrite = async (field: SettingField, value: WireSettings) => {
    if (!(declared.includes(field) || managed.has(field)) || !appliesTo(outs, field)) return undefined;
    try {
      await ctx.settingWriters.lock.run(bucketId, () => write(field, value));
      return undefined;
    } catch (error) {
      if (outcomeIsUnknown(error)) managed.add(field);
      return { error, field };
    }
  };
  // Turning emptyOnDelete off and taking access away protect data, so they depend on no other field.
  const urgent = new Map([
    ...(settings.emptyOnDelete === true ? [] : [["emptyOnDelete", wanted] as const]),
    ...(olds === undefined ? [] : withdrawnAccess(olds, wanted, bucketId)),
  ]);
  await readOverwritten([...urgent.keys()]);
  let failure;
  for (const [field, value] of urgent) {
    const outcome = await tryWrite(field, value);
    failure ??= outcome;
  }
  const others = settingFields.filter((field) => urgent.get(field) !== wanted);
  if (failure === undefined) await readOverwritten(others);
  for (const field of others) failure ??= await tryWrite(field, wanted);
  if (failure !== undefined) throw failed(failure.error, failure.field);
  const outputs = withOverwritten(outs, olds, overwritten);
  if (kept.length === 0) return { ...result, outs: outputs };
  ctx.log.warn(
    "bucket",
    name,
    `keeps ${kept.join(", ")}, because a resource that --target leaves out may declare it. To finish the change, run pulumi up without --target.`,
  );
  const pending = [...declared.filter((field) => managed.has(field)), ...kept];
  return { ...result, outs: { ...outputs, __managedSettings: pending } };
}

/**
 * Names the settings that stay in force in a bucket whose resource is removed, unless another resource declares them.
 * A replacement that is not created yet does not count: if its create fails, no later run knows of the settings.
 */
export function warnOfReleasedSettings(
  ctx: RunContext,
  olds: BucketOutputs,
  { removal }: Pick<DeleteStep, "removal">,
): void {
  if (olds.bucketId === null) return;
  const unwritten: readonly string[] = settingFields.filter((field) => !managedFields(olds).includes(field));
  const declared = settingsInForce(olds.settings, olds.existingBucketId === undefined ? olds.parameters : {});
  // A failed update has not removed these.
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
 * A restored bucket, or the original to which a Driver returns, can still have an expiry or public access that the program
 * has removed since (DATA-013). An administrator may have set it instead, so it is only named.
 */
async function warnOfUndeclaredSettings(
  ctx: RunContext,
  inputs: CheckedInputs,
  olds: BucketOutputs,
): Promise<void> {
  const declared = settingsInForce({}, inputs.parameters).map(({ field }) => field);
  declared.push(...managedFields(olds), ...declaredFields(inputs.settings));
  const found: LastingSetting[] = [];
  for (const field of settingFields) {
    const { lasting, parameter = field } = settingTable[field];
    if (lasting === undefined || declared.includes(field) || declared.includes(parameter)) continue;
    try {
      const stored = await readStored(ctx, inputs, olds, [field]);
      if (hasEffect(field, stored?.[field])) found.push({ field, path: `settings.${field}` });
    } catch (error) {
      if (!(error instanceof CosiError)) throw error;
      // The store does not support the setting.
      if (error.errorCode === "SettingRejected") continue;
      ctx.log.warn("bucket", olds.name, `could not be checked for undeclared settings. ${errorText(error)}`);
      break;
    }
  }
  if (found.length === 0) return;
  const text =
    `has settings in this store that its resource does not declare. It ${describeRelease(found).stays}. ` +
    "If that is not intended, remove them in the store.";
  ctx.log.warn("bucket", olds.name, text);
}

/** Call before a delete: after a failed update, the store may still have `emptyOnDelete` on. */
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
    // A refresh must not cancel a pending change that protects data.
    const pending = isDisablingEmptyOnDelete(olds) ? "emptyOnDelete" : undefined;
    const drifted = fields.filter((field) => field !== pending && !sameSetting(field, recorded, stored));
    const refreshed = { ...olds };
    delete refreshed.bucketMissing;
    if (drifted.length === 0) return refreshed;
    ctx.log.warn(
      "bucket",
      name,
      `${drifted.join(", ")} changed in the store. Run pulumi up to apply the program's settings.`,
    );
    // Copying this value into the state would let a destroy delete the objects.
    const copied = drifted.filter((field) => field !== "emptyOnDelete" || stored.emptyOnDelete !== true);
    return {
      ...refreshed,
      ...((copied.length < drifted.length || drifted.some(mustBeRewritten)) && {
        __managedSettings: [...managedFields(olds)],
      }),
      settings: copied.reduce((all, field) => withStoredValue(all, field, stored), settings),
    };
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

/** The refresh may have read a stale value. If the program returns to it, an expiry or public access must still end. */
function mustBeRewritten(field: SettingField): boolean {
  return settingTable[field].lasting !== undefined;
}

/** The fields whose value in the state is the last one that was written. */
function knownFields(ctx: RunContext, olds: BucketOutputs, news: BucketInputs): SettingField[] {
  const isCertain =
    !isIncomplete(olds) &&
    !lostSetting(ctx, olds) &&
    !parametersChanged(olds, news) &&
    olds.parametersUnsettled !== true &&
    olds.takeOwnershipFrom === news.takeOwnershipFrom;
  // The driver suspends versioning without reading it as enabled only if it knows that it was.
  return declaredFields(olds.settings).filter(
    (field) =>
      appliesTo(olds, field) &&
      (isCertain ||
        (field === "versioning" && olds.settings?.versioning === true && news.settings?.versioning !== true)),
  );
}

/** Reads settings before an update. @throws CosiError `BucketMissing`, even if `fields` is empty. */
async function readStored(
  ctx: RunContext,
  inputs: CheckedInputs,
  olds: BucketOutputs,
  fields: SettingField[],
): Promise<WireSettings | undefined> {
  const { bucketId } = olds;
  if (bucketId === null) return undefined;
  try {
    const client = extensionClient(connect(ctx, inputs.driver), targetOf(ctx, inputs, bucketId));
    return (await client.getBucketSettings({ bucketId, fields })).settings;
  } catch (error) {
    if (!hasCode(error, status.UNIMPLEMENTED)) throw explain(olds, error);
    return undefined;
  }
}

function managedFields(olds: BucketOutputs): readonly SettingField[] {
  return olds.__managedSettings ?? declaredFields(olds.settings);
}

function isIncomplete(olds: BucketOutputs): boolean {
  return olds.__managedSettings !== undefined || olds.bucketMissing === true;
}

/**
 * True if another resource of this run may have taken away a setting that this one has had since an earlier run. It has
 * either removed the setting, or created the adopted bucket again, as `--replace` does for a lost bucket.
 */
function lostSetting(ctx: RunContext, olds: BucketOutputs): boolean {
  const { driver, existingBucketId } = olds;
  const isRecreated =
    existingBucketId !== undefined &&
    ctx.records.bucketByName(driver, existingBucketId).createdBy !== undefined;
  return declaredFields(olds.settings).some(
    (field) =>
      isRecreated || ctx.settingWriters.removedBy(settingOf(olds, field), resourceOf(olds)) !== undefined,
  );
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

function resourceOf(bucket: BucketInputs): ResourceId {
  return identifyBucket(bucket).id;
}

function settingOf({ driver, name, bucketId }: BucketOutputs, field: string): BucketSetting {
  return { driver, ids: [name, bucketId ?? name], field };
}

/** On an adopted bucket, `emptyOnDelete` would change what its owner's delete does. */
function appliesTo(bucket: Origin, field: SettingField): boolean {
  return field !== "emptyOnDelete" || isOwned(bucket);
}

type Origin = Pick<BucketOutputs, "adopted" | "existingBucketId" | "takeOwnershipFrom">;

function isAdopted({ adopted, existingBucketId }: Origin): boolean {
  return adopted || existingBucketId !== undefined;
}

function explain(
  bucket: BucketOutputs,
  error: unknown,
  write?: { inputs: CheckedInputs; field: SettingField },
): unknown {
  if (hasCode(error, status.INVALID_ARGUMENT)) {
    const { reason } = error.details;
    const advice =
      write && reason.includes("adopt it with existingBucketId")
        ? adoptionSteps(write.inputs, write.field)
        : "Change or remove the setting, then run pulumi up.";
    const masked = write ? withoutSetting(reason, write.inputs, write.field) : reason;
    return new CosiError("SettingRejected", `Driver ${bucket.driver.driverName}: ${masked}. ${advice}`);
  }
  if (hasCode(error, status.ALREADY_EXISTS)) {
    return new CosiError(
      "DataProtected",
      `Driver ${bucket.driver.driverName} ${error.details.reason}. The setting was not applied. Declare it in the ` +
        "stack that owns the bucket, or set protectData to false. If no stack manages it any more, set takeOwnershipFrom.",
    );
  }
  if (!hasCode(error, status.NOT_FOUND) || error.errorCode === "OtherOwner") return error;
  const explanation = explanationOf(error);
  return explanation === undefined
    ? missingBucket(bucket)
    : new CosiError(
        "BucketMissing",
        `Bucket ${bucket.bucketId ?? bucket.name} was not changed: ${explanation}.`,
      );
}

function irreversibleLock({ name }: BucketOutputs): CosiError {
  return new CosiError(
    "IrreversibleSetting",
    `Object lock cannot be disabled on bucket ${name}. Use objectLock: {} to remove only the default retention.`,
  );
}
