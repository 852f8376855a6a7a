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
  const edited = editedFields(snapshot, current);
  if (edited.length === 0) return;
  ctx.log.warn(
    "class",
    String(snapshot["name"]),
    `the change to ${edited.join(", ")} applies only to new ${claimKind}s. Existing ones keep their values.`,
  );
}

/**
 * Warns if an access differs from its class, which it reads only when an account is granted (DATA-014).
 *
 * @param when When the class's values will apply, such as `at the next rotation`.
 */
export function warnIfAccessDiffers(
  ctx: RunContext,
  { access, className, when }: { readonly access: string; readonly className: string; readonly when: string },
  granted: object,
  current: object,
): void {
  const edited = editedFields({ ...granted }, { ...current });
  if (edited.length === 0) return;
  ctx.log.warn(
    "access",
    access,
    `differs from its class ${className} in ${edited.join(", ")}, and its credentials keep their old permissions. The change applies ${when}.`,
  );
}

type Fields = Readonly<Record<string, unknown>>;

function editedFields(before: Fields, after: Fields): string[] {
  return Object.keys({ ...before, ...after })
    .filter(
      (key) =>
        !unreported.has(key) &&
        !containsUnknown(after[key]) &&
        !sameValue(before[key] ?? {}, after[key] ?? {}),
    )
    .sort();
}

/** Pulumi infers secrecy from the current inputs, so the parameters of a stored class must be marked explicitly. */
export function withSecretCopy<
  Copy extends { parameters: Record<string, string> | null; secretParameters?: boolean | null },
>(copy: Copy | null): Copy | null {
  if (copy?.secretParameters !== true || copy.parameters === null) return copy;
  return { ...copy, parameters: secretValues(copy.parameters) };
}
