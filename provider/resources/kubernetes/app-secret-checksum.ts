/*
 * Keeps `podAnnotations`, `endpoint` and `region` known in a preview that replaces or updates an access. A Helm chart
 * with an unknown value renders nothing, so its workloads would preview as deleted.
 *
 * A preview returns the checked inputs as outputs. For a saved plan to apply, each input must be unknown in the
 * preview, or have the same value in the update.
 */
import type { KeyAddress, KeyPlan } from "../../run/access-records";
import { select } from "../../util/select";
import { canonical, isUnknown, sameValue, sha256 } from "../../util/values";

/** Absent in older state, which causes no update. The prefix hides them in previews. */
export interface ChecksumInputs {
  /** The program passes the hash of the data. `check` replaces it with the value for `podAnnotations`. */
  __checksum?: string;
  /** The hash that the program passed. */
  __dataChecksum?: string;
  /** The hash of the arguments that decide the data together with the key. Empty if there are none. */
  __argumentsChecksum?: string | undefined;
  /** The address that a preview expects while the key is unknown. Empty if there is none. */
  __address?: KeyAddress | string;
}

type Secret = ChecksumInputs & { readonly data: Record<string, string> };

export const checksumKeys = ["__checksum", "__dataChecksum", "__argumentsChecksum"] as const;

/**
 * The annotation is the hash of the data. A preview that changes the access does not know the data, so an annotation
 * that must change derives from the old data instead, and any other is expected to stay.
 */
export function planChecksum(
  olds: Partial<Secret>,
  { __checksum: hash, __argumentsChecksum: options = "" }: Secret,
  key: KeyPlan | undefined,
): ChecksumInputs {
  if (hash === undefined) return {};
  const inputs = {
    __dataChecksum: hash,
    __argumentsChecksum: options,
    __address: key?.address ?? (isUnknown(hash) ? hash : ""),
  };
  const change = olds.data === undefined ? undefined : key?.change;
  const isComparable = change === "kept" && olds.__argumentsChecksum !== undefined && !isUnknown(options);
  const isEdited = isComparable && options !== olds.__argumentsChecksum;
  if (change === "replaced" || change === "otherBuckets" || isEdited)
    return { ...inputs, __checksum: nextChecksum(olds) };
  // An update that finds another key after all has its hash, so the Pods restart.
  const isSame = hash === olds.__dataChecksum || (isComparable && isUnknown(hash));
  return { ...inputs, __checksum: isSame ? (olds.__checksum ?? hash) : hash };
}

/** True if `check` has derived a new annotation. The preview has shown it, so it applies even if the data stays. */
export function hasNextChecksum(olds: Secret, news: Secret): boolean {
  return news.__checksum === nextChecksum(olds);
}

/** Includes an annotation that was derived too, so that no value repeats while the data stays. */
function nextChecksum({ data, __checksum, __dataChecksum }: Partial<Secret>): string {
  const derived = __checksum === __dataChecksum ? [] : [__checksum];
  return sha256(canonical(["rotated", data, ...derived]), 32);
}

/**
 * A state that is older than the live Secret derives an annotation that the Pods may already have, with another key.
 * The hash of the new data restarts them (DATA-016).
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
