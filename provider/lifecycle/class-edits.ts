import type { RunContext } from "../run/context";
import { containsUnknown, isRecord, sameValue, secretValues } from "../util/values";

/** A changed policy is reported per bucket, because a claim can override it. `secretParameters` is internal. */
const unreported = new Set(["deletionPolicy", "reclaimPolicy", "releasePolicy", "secretParameters"]);

/**
 * Warns once per class if it differs from the copy that an existing claim keeps. Values may be secret and are not shown.
 *
 * @param claimKind For example `BucketClaim`.
 */
export function warnIfClassChanged(
  ctx: RunContext,
  claimKind: string,
  snapshot: unknown,
  current: unknown,
): void {
  if (!isRecord(snapshot) || !isRecord(current) || snapshot["name"] !== current["name"]) return;
  const edited = Object.keys({ ...snapshot, ...current }).filter(
    (key) =>
      !unreported.has(key) &&
      !containsUnknown(current[key]) &&
      !sameValue(snapshot[key] ?? {}, current[key] ?? {}),
  );
  if (edited.length === 0) return;
  ctx.log.warn(
    "class",
    String(snapshot["name"]),
    `the change to ${edited.sort().join(", ")} applies only to new ${claimKind}s. Existing ones keep their values.`,
  );
}

/** Pulumi infers secrecy from the current inputs, so the parameters of a stored class must be marked explicitly. */
export function withSecretCopy<
  Copy extends { parameters: Record<string, string> | null; secretParameters?: boolean | null },
>(copy: Copy | null): Copy | null {
  if (copy?.secretParameters !== true || copy.parameters === null) return copy;
  return { ...copy, parameters: secretValues(copy.parameters) };
}
