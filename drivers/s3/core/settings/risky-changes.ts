import { readLifecycleDocument, soonerExpiries } from "../../../../provider/contracts/extension/expiry-rules";
import { type SettingField, hasEffect } from "../../../../provider/contracts/extension/fields";
import { losesDeny, onlyLosesAllow } from "../../../../provider/contracts/extension/policy";
import { risks, settingTable } from "../../../../provider/contracts/extension/setting-table";
import { OwnerGuard } from "../../../common/calls/owner-guard";
import { DriverError } from "../../../common/driver-error";
import { quote } from "../../../common/text";
import { lacksRequiredRecord } from "../required-record";
import { TAG } from "../tags";
import { type OpenBucket, type StoreSettings, toWireSettings } from "./accessors";

/**
 * Explains why a change is rejected on a bucket that the caller created in an earlier call, if no record shows that it
 * is still the same bucket (DATA-011). A caller that has adopted the bucket expects no owner, and may change it.
 */
export function unverifiedProblem(
  { backend, Bucket, record = {} }: OpenBucket,
  field: SettingField,
  wanted: StoreSettings,
  stored: StoreSettings,
): string | undefined {
  const mayLackRecord = backend.recordsAreOptional === true;
  const isUnverified = mayLackRecord
    ? OwnerGuard.current().isUnverified(Bucket)
    : lacksRequiredRecord(backend, Bucket, record);
  if (!isUnverified) return undefined;
  if (field === "policy" && onlyLosesAllow(stored.policy, wanted.policy)) return undefined;
  // Any other policy can lock the bucket's real owner out.
  const changesPolicy = field === "policy" && (wanted.policy !== "" || losesDeny(stored.policy, ""));
  // Only a bucket with a record is ever emptied.
  if (settingTable[field].risk === "purge" || !(changesPolicy || raisesRisk(field, wanted, stored)))
    return undefined;
  const problem =
    "this change can lose, lock or publish objects, and no ownership record shows that the bucket is still the one " +
    "that was created";
  // Where a record is required, the caller knows how its user confirms a bucket.
  return mayLackRecord
    ? `${problem}; to confirm that it is yours, adopt it with existingBucketId "${Bucket}"`
    : problem;
}

/**
 * Rejects a change that puts the objects of another stack's bucket at risk, unless the caller has confirmed it.
 * Suspending versioning passes, because it changes no object, and reverting an adoption must be possible.
 */
export function otherOwnerError(
  { record = {} }: OpenBucket,
  field: SettingField,
  wanted: StoreSettings,
  stored: StoreSettings,
): DriverError | undefined {
  const { [TAG.owner]: owner, [TAG.origin]: origin } = record;
  const { risk } = settingTable[field];
  // Equivalent mutant: `owner === undefined` to `false`, because `protects` is false without an owner.
  if (owner === undefined || !OwnerGuard.current().protects(owner)) return undefined;
  // Equivalent mutant: `risk === "none"` to `false`, because `raisesRisk` is false for such a setting.
  // Equivalent mutant: `"none"` to `""`, because it has the same effect.
  if (risk === "none" || risk === "overwrite" || !raisesRisk(field, wanted, stored)) return undefined;
  return new DriverError(
    "already-exists",
    `its owner is ${quote(owner)}${origin === undefined ? "" : ` (${origin})`}, and setting "${field}" can ${risks[risk]}`,
  );
}

function raisesRisk(field: SettingField, wanted: StoreSettings, stored: StoreSettings): boolean {
  // These rules have members that the table's form lacks, such as a date.
  if (field === "lifecycleRules") return soonerExpiries(rulesOf(stored), rulesOf(wanted)).length > 0;
  const { risk, isRiskier = () => hasEffect(field, wanted[field]) } = settingTable[field];
  return risk !== "none" && isRiskier(toWireSettings(wanted), toWireSettings(stored));
}

function rulesOf({ lifecycleRules }: StoreSettings) {
  return readLifecycleDocument(JSON.stringify({ Rules: lifecycleRules.rules })).rules;
}
