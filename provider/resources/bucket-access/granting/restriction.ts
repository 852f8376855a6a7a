import { isUnchecked } from "../../../keys/lineage";
import type { AccountObservation } from "../checking/observation";

/**
 * What an administrator has done to an account that a new one would undo, as the rest of a sentence about the account.
 * A key that is dead, missing or unchecked has no restriction, so that it rotates.
 *
 * @param hasNewBucket Some stores delete a key's rights with a bucket, so the loss may be this update's own doing.
 */
export function restrictionOf(
  { key, rights }: AccountObservation,
  { hasNewBucket }: { hasNewBucket: boolean },
): string | undefined {
  if (key === "disabled") return "is disabled in the store";
  if (key !== "works" || isUnchecked(rights) || rights.lost.length === 0 || hasNewBucket) return undefined;
  return `is restricted in the store (${rights.lost.join("; ")})`;
}
