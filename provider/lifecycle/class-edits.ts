import { containsUnknown, isRecord, sameValue } from "../util/values";
import type { RunContext } from "../run/context";

/** A changed policy is reported per bucket, because a claim can override it. `secretParameters` is internal. */
const unreported = new Set(["deletionPolicy", "reclaimPolicy", "releasePolicy", "secretParameters"]);

/**
 * Warns once per class if it differs from the copy that an existing claim keeps. Values may be secret and are not shown.
 *
 * @param claimKind For example `BucketClaim`.
 */
export function warnOfClassEdit(ctx: RunContext, claimKind: string, kept: unknown, current: unknown): void {
  if (!isRecord(kept) || !isRecord(current) || kept["name"] !== current["name"]) return;
  const edited = Object.keys({ ...kept, ...current }).filter(
    (key) =>
      !unreported.has(key) &&
      !containsUnknown(current[key]) &&
      !sameValue(kept[key] ?? {}, current[key] ?? {}),
  );
  if (edited.length === 0) return;
  ctx.log.warn(
    "class",
    String(kept["name"]),
    `the change to ${edited.sort().join(", ")} applies only to new ${claimKind}s. Existing ones keep their values.`,
  );
}
