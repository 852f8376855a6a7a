import { toWire, withStoredValue } from "../../../contracts/extension/convert";
import { sameSetting, type SettingField, type WireSettings } from "../../../contracts/extension/fields";
import { losesDeny, withoutConditionValues } from "../../../contracts/extension/policy";
import type { RunContext } from "../../../run/context";
import { CosiError, step } from "../../../util/errors";
import { isRecord, secretOutput, tryParseJson } from "../../../util/values";
import type { BucketOutputs } from "../state";

/** For each setting, the value that the bucket had before this resource first wrote it. */
export type Overwritten = Readonly<Record<string, unknown>>;

/**
 * Settings that this resource is about to write to an existing bucket for the first time. `stored` has the store's
 * current values, and `wanted` the program's.
 */
export interface FirstWrite {
  readonly fields: readonly SettingField[];
  readonly stored: WireSettings;
  readonly wanted: WireSettings;
  /** The bucket is adopted, and `protectData` is on. */
  readonly isProtected: boolean;
}

/**
 * Warns of each value in the store that this resource's first write of a setting will overwrite, and returns those
 * values (DATA-013).
 *
 * @throws CosiError `DataProtected` if the write would weaken a protected bucket's object lock or drop a Deny
 * statement.
 */
export function reportOverwritten(ctx: RunContext, name: string, write: FirstWrite): Overwritten {
  const { stored, wanted, isProtected } = write;
  const fields = write.fields.filter((field) => isSet(field, stored) && !sameSetting(field, stored, wanted));
  const losses = fields.flatMap((field) => lossOf(field, write) ?? []);
  if (isProtected && losses.length > 0) {
    throw new CosiError("DataProtected", [
      `The settings of the adopted bucket ${name} were not applied.`,
      losses,
      step("Declare the existing protection too, or set protectData to false.", {
        do: "set",
        input: "protectData",
        value: false,
      }),
    ]);
  }
  for (const field of fields) {
    ctx.log.warn(
      "bucket",
      name,
      `settings overwrite its ${field}. The earlier value is kept in the state as __overwrittenSettings: ${describe(field, stored)}`,
    );
  }
  return Object.fromEntries(fields.map((field) => [field, valueOf(field, stored)]));
}

/** Adds the overwritten values to a bucket's outputs. They are secret, because a policy can contain a token. */
export function withOverwritten<Outputs extends object>(
  outputs: Outputs,
  olds: BucketOutputs | undefined,
  added: Overwritten = {},
): Outputs {
  const earlier = tryParseJson(olds?.__overwrittenSettings ?? "");
  const all = { ...(isRecord(earlier) && earlier), ...added };
  if (Object.keys(all).length === 0) return outputs;
  return { ...outputs, __overwrittenSettings: secretOutput(JSON.stringify(all)) };
}

function lossOf(field: SettingField, { stored, wanted }: FirstWrite): string | undefined {
  if (field === "policy" && losesDeny(stored.policy, wanted.policy))
    return `settings.policy lacks a Deny statement of the bucket's policy: ${describe(field, stored)}.`;
  if (field !== "objectLock") return undefined;
  const [before, after] = [stored.objectLock, wanted.objectLock];
  const isWeaker =
    (after?.days ?? 0) < (before?.days ?? 0) ||
    (before?.mode === "COMPLIANCE" && after?.mode !== "COMPLIANCE");
  return isWeaker
    ? `settings.objectLock is weaker than the bucket's lock: ${describe(field, stored)}.`
    : undefined;
}

function isSet(field: SettingField, stored: WireSettings): boolean {
  return field === "objectLock"
    ? Boolean(stored.objectLock?.mode)
    : !sameSetting(field, stored, toWire({}, ""));
}

/** A value as a program would declare it. Rules that `lifecycleRules` cannot express keep the form of the S3 API. */
function valueOf(field: SettingField, stored: WireSettings): unknown {
  const isForeign = field === "lifecycleRules" && stored.lifecycleRules.some((rule) => rule.hasOtherFields);
  if (isForeign && stored.lifecycleDocument !== "") return tryParseJson(stored.lifecycleDocument);
  const { quota, ...others } = withStoredValue({}, field, stored);
  return Object.values(quota ?? others)[0];
}

function describe(field: SettingField, stored: WireSettings): string {
  return JSON.stringify(field === "policy" ? withoutConditionValues(stored.policy) : valueOf(field, stored));
}
