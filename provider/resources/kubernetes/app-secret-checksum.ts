/*
 * Keeps a component's `podAnnotations` and address outputs known in a preview that replaces or updates its access,
 * although the key is unknown there. A Helm chart with an unknown value renders nothing, so the preview would show its
 * workloads as deleted.
 *
 * In a preview, Pulumi returns the Secret's checked inputs as its outputs, so `check` can supply these values. An
 * update with a saved plan (`--plan`) fails if an input differs from the preview's. So each value must either be
 * unknown in the preview, or be the same in the update.
 */
import type { KeyPlan } from "../../run/access-records";
import { select } from "../../util/select";
import { canonical, isUnknown, sameValue, sha256 } from "../../util/values";

/**
 * Hidden inputs of the Secret: Pulumi does not show names that start with `__`. Older state lacks them, which is no
 * reason for an update.
 */
export interface ChecksumInputs {
  /** The program passes the hash of the data. `check` replaces it with the value for `podAnnotations`. */
  __checksum?: string;
  /**
   * The hash of the data, as the program passed it in `__checksum`. The next `check` compares it to detect new data.
   */
  __dataChecksum?: string;
  /**
   * The hash of the component's arguments that shape the data, such as `secretKeys`. A preview knows it even if the key
   * is unknown, and so can tell whether the data will change. Empty if the component has no such argument.
   */
  __argumentsChecksum?: string | undefined;
  /**
   * The address that the key or the login is expected to have after the update. Without an expectation it is a string:
   * unknown while the data is unknown, and otherwise empty.
   */
  __address?: NonNullable<KeyPlan["address"]> | string;
}

type Secret = ChecksumInputs & { readonly data: Record<string, string> };

export const checksumKeys = ["__checksum", "__dataChecksum", "__argumentsChecksum"] as const;

/**
 * Chooses the checksum for `podAnnotations`, whose change restarts the Pods. Normally it is the hash of the Secret's
 * data.
 *
 * A preview that changes the access does not know the new data. If the data is certain to change, the new checksum is
 * derived from the old data, which both the preview and the update know. If the access keeps its key and the arguments
 * are unchanged, the stored checksum stays.
 *
 * @param key What the `diff` of the component's access has planned for the key.
 */
export function planChecksum(
  olds: Partial<Secret>,
  { __checksum: hash, __argumentsChecksum: argumentsHash = "" }: Secret,
  key: KeyPlan | undefined,
): ChecksumInputs {
  if (hash === undefined) return {};
  const inputs = {
    __dataChecksum: hash,
    __argumentsChecksum: argumentsHash,
    __address: key?.address ?? (isUnknown(hash) ? hash : ""),
  };
  const change = olds.data === undefined ? undefined : key?.change;
  const isComparable =
    change === "kept" && olds.__argumentsChecksum !== undefined && !isUnknown(argumentsHash);
  const isEdited = isComparable && argumentsHash !== olds.__argumentsChecksum;
  if (change === "replaced" || change === "otherBuckets" || isEdited)
    return { ...inputs, __checksum: nextChecksum(olds) };
  // A preview expects a kept key to leave the data unchanged. If the update gets another key after all, `hash` is known
  // by then and differs from the stored one, so the checksum changes and the Pods restart.
  const isSame = hash === olds.__dataChecksum || (isComparable && isUnknown(hash));
  return { ...inputs, __checksum: isSame ? (olds.__checksum ?? hash) : hash };
}

/**
 * True if `check` has derived a new checksum from the old data. The preview has already shown the workloads with that
 * checksum, so the Secret is updated to store it even if its data turns out to be unchanged.
 */
export function hasNextChecksum(olds: Secret, news: Secret): boolean {
  return news.__checksum === nextChecksum(olds);
}

/**
 * Derives a new checksum from the stored data. If the stored checksum was derived in this way too, it is part of the
 * hash. Otherwise two changes in a row that leave the data as it is would give the same checksum, and the second would
 * restart no Pod.
 */
function nextChecksum({ data, __checksum, __dataChecksum }: Partial<Secret>): string {
  const derived = __checksum === __dataChecksum ? [] : [__checksum];
  return sha256(canonical(["rotated", data, ...derived]), 32);
}

/**
 * Corrects the checksum if the live Secret has neither the stored nor the new data, as after the import of an older
 * state. A checksum that is derived from the stored data may then be one that an earlier update has already given to
 * the Pods, together with another key. Those Pods would not restart, so the hash of the new data is used instead
 * (DATA-016).
 */
export function writtenChecksum(
  olds: Secret | undefined,
  news: Secret,
  live: Secret["data"],
): ChecksumInputs {
  if (olds === undefined || news.__dataChecksum === undefined) return {};
  const isOutdated = [olds, news].every(({ data }) => !sameValue(select(live, Object.keys(data)), data));
  return isOutdated && news.__checksum !== olds.__checksum ? { __checksum: news.__dataChecksum } : {};
}
