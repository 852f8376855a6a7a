// The rights that an access declares, as the probes of `TestStore.rights` see them.
import type { Right } from "../stores/test-store";
import { limits, type Mode, type Terms } from "./program";

const rightsOfMode: Readonly<Record<Mode, readonly Right[]>> = {
  ro: ["read"],
  wo: ["write", "delete"],
  rw: ["read", "write", "delete"],
};

/** The wider right hides the narrower one. */
const wider: Partial<Record<Right, Right>> = { unlock: "delete", list: "outside" };

export function rightsOf({ mode, limit }: Terms): Right[] {
  const parameters = limit === undefined ? {} : limits[limit];
  return [
    ...rightsOfMode[mode].filter((right) => right !== "delete" || !("allowDelete" in parameters)),
    ...("deletePrefixes" in parameters && mode !== "ro" ? (["unlock"] as const) : []),
    ...("prefix" in parameters ? [] : (["outside"] as const)),
    ...("allowBucketListing" in parameters ? (["list"] as const) : []),
  ];
}

/** True if the later terms lack a right of the earlier ones. That includes setting a retention, which no probe tries. */
export function isNarrower(later: Terms, earlier: Terms): boolean {
  const setsRetention = ({ mode, limit }: Terms) =>
    mode !== "ro" && limit !== undefined && "allowRetention" in limits[limit];
  return !covers(rightsOf(later), rightsOf(earlier)) || (setsRetention(earlier) && !setsRetention(later));
}

/** True if a key with the first rights in a bucket can do everything that the second rights allow. */
export function covers(held: readonly Right[] | undefined, wanted: readonly Right[]): boolean {
  return wanted.every((right) => held?.some((each) => each === right || each === wider[right]));
}
