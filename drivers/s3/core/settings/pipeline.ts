import { setTimeout as sleep } from "node:timers/promises";
import { type SettingField, sameSetting } from "../../../../provider/contracts/extension/fields";
import { samePolicyOutline } from "../../../../provider/contracts/extension/policy";
import { DriverError } from "../../../common/driver-error";
import { isRejection, kindOf, reasonOf, rejectionReason } from "../store-error";
import { type OpenBucket, type StoreSettings, accessorOf, toWireSettings } from "./accessors";
import { lostMembers, sameRules } from "./lifecycle-rules";
import { settingProblem, settingWarnings } from "./store-limits";
import { unverifiedProblem } from "./unverified-bucket";

/** Pauses before a written setting is read back. Bucket configuration is eventually consistent on AWS. */
const READ_BACK_MS = [0, 100, 400, 1500, 3000, 5000];

/** A change of settings, from parameters or from the extension service. */
export interface Change {
  /** In the order in which they are written. */
  readonly fields: readonly SettingField[];
  readonly wanted: StoreSettings;
  /** The `invalid-argument` error for a setting, under the name that the caller uses for it. */
  readonly invalid: (field: SettingField, reason: string) => DriverError;
  /** The fields that are written unverified, with a warning, if the driver's credentials may not read them. */
  readonly mayBeUnreadable?: readonly SettingField[];
}

/**
 * The only writer of bucket settings. Checks the store's limits, writes the values that differ and reads them back,
 * because stores drop what they do not implement. A mismatch restores the earlier value.
 *
 * @returns warnings.
 * @throws DriverError `invalid-argument` only if the named setting has its earlier value.
 */
export async function applySettings(bucket: OpenBucket, change: Change): Promise<string[]> {
  const { fields, wanted, invalid, mayBeUnreadable = [] } = change;
  for (const field of fields) {
    const problem = settingProblem(bucket.backend, field, wanted);
    if (problem !== undefined) throw invalid(field, problem);
  }
  const warnings: string[] = [];
  for (const field of fields) {
    const previous = await explained(field, invalid, read(bucket, field, wanted)).catch((error: unknown) => {
      if (kindOf(error) !== "permission-denied" || !mayBeUnreadable.includes(field)) throw error;
      warnings.push(`${field} was written but not verified: ${reasonOf(error)}`);
      return undefined;
    });
    if (previous === undefined)
      await explained(field, invalid, accessorOf(bucket, field).write(bucket, wanted));
    else if (!isSame(field, wanted, previous))
      warnings.push(...(await replace(bucket, field, change, previous)));
    warnings.push(...(await settingWarnings(bucket.backend, field, wanted, previous ?? wanted)));
  }
  return warnings;
}

/** Returns `settings` with the store's value for one field. */
export async function read(
  bucket: OpenBucket,
  field: SettingField,
  settings: StoreSettings,
): Promise<StoreSettings> {
  return { ...settings, [field]: await accessorOf(bucket, field).read(bucket) };
}

/** Names the setting in the store's rejection of a request. */
export async function explained<T>(
  field: SettingField,
  invalid: Change["invalid"],
  request: Promise<T>,
): Promise<T> {
  try {
    return await request;
  } catch (error) {
    const isState = error instanceof Error && error.name === "InvalidBucketState";
    const reason = isState ? reasonOf(error) : rejectionReason(error);
    if (reason === undefined) throw error;
    const hint =
      isState && field === "objectLock" ? "; this store enables object lock only for a new bucket" : "";
    throw invalid(field, reason + hint);
  }
}

async function replace(
  bucket: OpenBucket,
  field: SettingField,
  { wanted, invalid }: Change,
  previous: StoreSettings,
): Promise<string[]> {
  if (field === "objectLock" && wanted.objectLock === undefined)
    throw invalid(field, "object lock cannot be disabled");
  const problem = unverifiedProblem(bucket, field, wanted, previous);
  if (problem !== undefined) throw invalid(field, problem);
  const written = [previous];
  for (const value of bucket.backend.lifecycleDialect ? [wanted] : stagesOf(field, wanted)) {
    try {
      await explained(field, invalid, accessorOf(bucket, field).write(bucket, value));
    } catch (error) {
      if (written.length > 1 && isRejection(error))
        await restore(bucket, field, previous, "the store rejected the value");
      throw error;
    }
    // These fall back to a default when they are removed.
    if (value[field] === undefined && (field === "encryption" || field === "emptyOnDelete")) break;
    const stored = await readBack(bucket, field, value, written);
    written.push(value);
    if (isSame(field, value, stored)) continue;
    if (field === "policy" && samePolicyOutline(value.policy, stored.policy)) {
      return [
        "the store returns the policy with other values. Check it in the store, and declare it in that form.",
      ];
    }
    const lost = field === "lifecycleRules" ? lostMembers(value[field].rules, stored[field].rules) : [];
    const reason = `the store accepted the value but ${lost.length > 0 ? `dropped ${lost.join(", ")}` : "returns a different one"}`;
    await restore(bucket, field, previous, reason);
    throw invalid(field, `${reason}, so the earlier value was restored`);
  }
  return [];
}

/** Lifecycle rules are first written disabled. A rule that loses a condition would delete more than was declared. */
function stagesOf(field: SettingField, wanted: StoreSettings): StoreSettings[] {
  const { rules } = wanted.lifecycleRules;
  if (field !== "lifecycleRules" || rules.every(({ Status }) => Status === "Disabled")) return [wanted];
  const disabled = rules.map((rule) => ({ ...rule, Status: "Disabled" as const }));
  return [{ ...wanted, lifecycleRules: { rules: disabled } }, wanted];
}

/** Reads until the store returns something other than the earlier values. Errors leave the outcome unknown. */
async function readBack(
  bucket: OpenBucket,
  field: SettingField,
  wanted: StoreSettings,
  earlier: readonly StoreSettings[],
): Promise<StoreSettings> {
  let stored = wanted;
  for (const pause of READ_BACK_MS) {
    await sleep(pause);
    stored = await read(bucket, field, wanted).catch((error: unknown) => {
      // A policy can deny reading it.
      if (field === "policy" && kindOf(error) === "permission-denied") return wanted;
      throw unknownOutcome(`setting "${field}" was written but could not be read back`, error);
    });
    const current = stored;
    if (isSame(field, wanted, current) || !earlier.some((value) => isSame(field, value, current))) break;
  }
  return stored;
}

async function restore(
  bucket: OpenBucket,
  field: SettingField,
  previous: StoreSettings,
  reason: string,
): Promise<void> {
  const failure = `setting "${field}": ${reason}, and the earlier value could not be restored`;
  if (field === "objectLock" && previous.objectLock === undefined)
    throw new DriverError("internal", `${failure}: object lock cannot be disabled`);
  await accessorOf(bucket, field)
    .write(bucket, previous)
    .catch((error: unknown) => {
      throw unknownOutcome(failure, error);
    });
}

/** After a rejection, the caller would assume that nothing was written, and would never remove the setting. */
function unknownOutcome(failure: string, cause: unknown): DriverError {
  const isFinal = isRejection(cause) || kindOf(cause) === "internal";
  return new DriverError(isFinal ? "internal" : "unavailable", `${failure}: ${reasonOf(cause)}`, { cause });
}

function isSame(field: SettingField, wanted: StoreSettings, stored: StoreSettings): boolean {
  return field === "lifecycleRules"
    ? sameRules(wanted[field].rules, stored[field].rules)
    : sameSetting(field, toWireSettings(wanted), toWireSettings(stored));
}
