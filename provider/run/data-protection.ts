import { isUnknown } from "../util/values";

/** A claim in the state. Absent on create and during a replacement. */
type RecordedClaim = { readonly uid: string } | null | undefined;

/**
 * The claims for which the program sets `protectData: false`.
 *
 * Before the engine replaces a claim, it diffs the bucket with its old inputs. The claim's binding is checked earlier
 * and records the new setting here. The key is the claim's UID, because aliases, stack renames and state moves change URNs.
 */
export class DataProtection {
  readonly #disabled = new Set<string>();

  set(claim: RecordedClaim, protectData: boolean | null | undefined): void {
    const uid = claim?.uid ?? "";
    if (uid === "" || isUnknown(uid)) return;
    if (protectData === false) this.#disabled.add(uid);
    else this.#disabled.delete(uid);
  }

  isDisabled(claim: RecordedClaim): boolean {
    return this.#disabled.has(claim?.uid ?? "");
  }
}
