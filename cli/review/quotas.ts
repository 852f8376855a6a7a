// A new or lower quota on an existing bucket makes its uploads fail if the bucket already holds that much.
import {
  limitOfParameters,
  quotaFields,
  tightening,
  type QuotaField,
} from "../../provider/contracts/extension/quota";
import type { Effect } from "./finding";
import type { PlannedStep } from "./preview";
import { hiddenOrValue, isHidden, knownProperties } from "./values";

export const quotaCategory = "quota-tightened";

export function quotaEffectText(bucket: string): string {
  return `uploads to ${bucket} fail once it reaches its new quota, which it may already exceed`;
}

/** The limit that a bucket's parameters set. 0 means none, and `undefined` that the preview does not show it. */
export function parameterLimit(field: QuotaField, properties: unknown): number | undefined {
  const parameters = hiddenOrValue(properties, "parameters");
  return isHidden(parameters) ? undefined : limitOfParameters(field, parameters);
}

/** For parameters that are sent to an existing bucket again. @param subject Such as `bucket photos`. */
export function quotaEffects(subject: string, { before, after }: PlannedStep): Effect[] {
  return quotaFields.flatMap((field): Effect[] => {
    const previous = parameterLimit(field, before && knownProperties(before));
    const next = parameterLimit(field, after?.inputs);
    const change =
      previous === undefined || next === undefined ? undefined : tightening(field, previous, next);
    if (change === undefined) return [];
    return [
      { category: quotaCategory, what: quotaEffectText(subject), why: `its quota changed (${change})` },
    ];
  });
}
