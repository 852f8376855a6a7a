// How the parameters of an existing bucket can change. COSI has no update call, so the create call is repeated.
import { SETTING_RULES } from "./rules";

type StringMap = Readonly<Record<string, string>>;

/** True for a parameter that a repeated create of `cosi-driver-s3` applies, and turns off if its value is empty. */
export function isSettingKey(key: string): boolean {
  return Object.hasOwn(SETTING_RULES, key);
}

/** True if the two maps differ only in such parameters. */
export function changesOnlySettings(before: StringMap, after: StringMap): boolean {
  return Object.keys({ ...before, ...after }).every((key) => isSettingKey(key) || before[key] === after[key]);
}

/** The keys that have a value. */
export function keysInForce(parameters: StringMap): string[] {
  return Object.keys(parameters).filter((key) => parameters[key] !== "");
}

/** The keys that had a value and are now absent. A repeated create does not change their settings. */
export function removedKeys(inForce: readonly string[], after: StringMap): string[] {
  return inForce.filter((key) => !Object.hasOwn(after, key));
}
