/*
 * Keeps `podAnnotations`, `endpoint` and `region` known in the preview of a rotation. A Helm chart with an unknown
 * value renders nothing, so its workloads would preview as deleted.
 *
 * A preview returns the checked inputs as outputs. For a saved plan to apply, each input must be unknown in the
 * preview, or have the same value in the update.
 */
import { createHash } from "node:crypto";
import type { KeyAddress, KeyPlan } from "../../run/access-records";
import { select } from "../../util/select";
import { canonical, isUnknown, sameValue } from "../../util/values";

/** Absent in older state. They never cause an update, and the prefix hides them in previews. */
export interface ChecksumInputs {
  /** The program passes the hash of the data. `check` replaces it with the value for `podAnnotations`. */
  __checksum?: string;
  /** The hash that the program passed. */
  __dataChecksum?: string;
  /** The address that a preview expects while the key is unknown. Empty if there is none. */
  __address?: KeyAddress | string;
}

type Secret = ChecksumInputs & { readonly data: Record<string, string> };

export const checksumKeys = ["__checksum", "__dataChecksum"] as const;

/** The annotation is the hash of the data, except that a rotation derives it from the old data, which is known. */
export function planChecksum(
  olds: Partial<Secret>,
  { __checksum: hash }: Secret,
  key: KeyPlan | undefined,
): ChecksumInputs {
  if (hash === undefined) return {};
  const inputs = { __dataChecksum: hash, __address: key?.address ?? (isUnknown(hash) ? hash : "") };
  if (key?.isReplaced === true && olds.data !== undefined) {
    const next = createHash("sha256").update(canonical(["rotated", olds.data]));
    return { ...inputs, __checksum: next.digest("hex").slice(0, 32) };
  }
  return { ...inputs, __checksum: hash === olds.__dataChecksum ? (olds.__checksum ?? hash) : hash };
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
