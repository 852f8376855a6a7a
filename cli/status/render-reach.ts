// The part of an access's details that lists who else can reach its buckets.
import type { Screen } from "../command";
import { describePermissions } from "./bucket-holders";
import { wholeTable, wrapped } from "./layout";
import type { BucketReach, Other } from "./report";

const kinds: Record<Other["kind"], string> = {
  anonymous: "no credentials",
  "other-stack": "other stack",
  foreign: "not managed",
  untracked: "not in the state",
  "this-stack": "this stack",
};

/** Returns paragraphs, each as its lines. */
export function renderReach(
  { bucket, others, unlisted, warning }: BucketReach,
  screen: Screen | undefined,
): string[][] {
  const rows = others.map(({ kind, name, permissions, declared, source }) => ({
    WHO: name,
    KIND: kinds[kind],
    RIGHTS: describePermissions(permissions) || (declared ?? "unknown"),
    // The policy of a driver's account only repeats its name.
    THROUGH: ["anonymous", "foreign"].includes(kind) || source === "the program" ? source : "its account",
  }));
  const title =
    rows.length === 0 ? `Found no others who can reach ${bucket}.` : `Others who can reach ${bucket}:`;
  return [
    [...wrapped(title, screen), ...(rows.length === 0 ? [] : wholeTable(rows, screen))],
    unlisted.length === 0 ? [] : wrapped(`Not listed: ${unlisted.join("; ")}.`, screen),
    warning === null ? [] : wrapped(warning, screen),
  ];
}
