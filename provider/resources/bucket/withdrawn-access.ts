import { toWire } from "../../contracts/extension/convert";
import {
  hasEffect,
  sameSetting,
  settingFields,
  type SettingField,
  type WireSettings,
} from "../../contracts/extension/fields";
import { allowsEveryone, losesDeny } from "../../contracts/extension/policy";
import { settingTable } from "../../contracts/extension/setting-table";
import type { BucketOutputs } from "./state";

/**
 * The writes of an update that take access away, which are sent before all others. Each value is `wanted`, or an
 * intermediate policy that only ends public access.
 */
export function withdrawnAccess(
  { settings = {}, __managedSettings: partlyApplied }: BucketOutputs,
  wanted: WireSettings,
  bucketId: string,
): Map<SettingField, WireSettings> {
  const before = toWire(settings, bucketId);
  const withdraws = (field: SettingField): boolean => {
    const { risk, isRiskier = () => true } = settingTable[field];
    if (risk !== "publish" && risk !== "disclose") return false;
    if (!hasEffect(field, wanted[field])) return true;
    // A change that also widens access is not urgent. Nor is a new Deny statement, which could block the remaining writes.
    if (isRiskier(wanted, before) || (field === "policy" && losesDeny(wanted.policy, before.policy)))
      return false;
    if (partlyApplied === undefined) return !sameSetting(field, before, wanted);
    // After a failed update, the state has the declared values, and the store may still have wider ones.
    return partlyApplied.includes(field) && !(field === "policy" && allowsEveryone(wanted.policy));
  };
  const writes = new Map(settingFields.filter(withdraws).map((field) => [field, wanted]));
  // `publicRead` is stored in the policy. It is ended in a write of its own, because the store may reject the new policy.
  if (partlyApplied === undefined && before.publicRead && !allowsEveryone(wanted.policy)) {
    const closed = toWire({ ...settings, publicRead: false }, bucketId);
    if (!sameSetting("policy", closed, wanted)) writes.set("policy", closed);
  }
  return writes;
}
