// A store accepts a quota below a bucket's size, and some stores then deny uploads without naming the quota.
import {
  limitOfParameters,
  quotaFields,
  tightening,
  type QuotaField,
} from "../../../contracts/extension/quota";
import type { RunContext } from "../../../run/context";
import type { BucketOutputs } from "../state";

/** Call once the store has the new limit. For both limits, 0 means none. */
export function warnOfTighterQuota(
  ctx: RunContext,
  bucket: string,
  field: QuotaField,
  before: number,
  after: number,
): void {
  const change = tightening(field, before, after);
  if (change === undefined) return;
  ctx.log.warn(
    "bucket",
    bucket,
    `has a ${before === 0 ? "new" : "tighter"} quota (${change}). If the bucket already holds that much, the store ` +
      "now rejects uploads. To check, run pulumi-cosi status.",
  );
}

/** For the quota of a claim, which reaches its bucket as parameters. */
export function warnOfTighterParameters(ctx: RunContext, olds: BucketOutputs, outs: BucketOutputs): void {
  if (olds.bucketId === null || olds.existingBucketId !== undefined) return;
  for (const field of quotaFields) {
    const before = limitOfParameters(field, olds.parameters);
    const after = limitOfParameters(field, outs.parameters);
    if (before !== undefined && after !== undefined) warnOfTighterQuota(ctx, outs.name, field, before, after);
  }
}
