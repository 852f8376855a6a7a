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

/** The writes of an update that take access away. A value other than `wanted` is a step on the way to it. */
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
    // A new Deny statement could deny the other writes.
    if (isRiskier(wanted, before) || (field === "policy" && losesDeny(wanted.policy, before.policy)))
      return false;
    if (partlyApplied === undefined) return !sameSetting(field, before, wanted);
    // After a failed update, the state has the declared values, and the store may still have wider ones.
    return partlyApplied.includes(field) && !(field === "policy" && allowsEveryone(wanted.policy));
  };
  const writes = new Map(settingFields.filter(withdraws).map((field) => [field, wanted]));
  // `publicRead` is a part of the policy, whose other changes may be rejected.
  if (partlyApplied === undefined && before.publicRead && !allowsEveryone(wanted.policy)) {
    const closed = toWire({ ...settings, publicRead: false }, bucketId);
    if (!sameSetting("policy", closed, wanted)) writes.set("policy", closed);
  }
  return writes;
}
