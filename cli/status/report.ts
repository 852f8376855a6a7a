// The result of `status`, which `--json` prints. Times are in RFC 3339 format.
import type { DeclaredRights } from "./stored-access";

export interface AccessStatus {
  /** The name and the type of the resource that the program declares. */
  readonly name: string;
  readonly type: string;
  readonly urn: string;
  /** `<namespace>/<name>` */
  readonly secret: string | null;
  readonly rights: DeclaredRights;
  readonly issuedAt: string | null;
  readonly rotatesAt: string | null;
  /** The workloads that use the Secret, such as `Deployment web`. `null` if they are unknown. */
  readonly usedBy: readonly string[] | null;
  /** The current key comes first. */
  readonly keys: readonly KeyStatus[];
  readonly findings: readonly Finding[];
  /** The findings that `--allow` has accepted. They are not in `findings`. */
  readonly allowed: readonly Finding[];
  /** What may need attention, but does not change the exit code. */
  readonly notes: readonly string[];
  readonly unchecked: readonly Unchecked[];
}

export interface KeyStatus {
  /** `replaced`: a failed update has left it in the state. `retained`: `retainOnDelete` has left it in the store. */
  readonly role: "current" | "waiting" | "replaced" | "untracked" | "retained";
  readonly account: string | null;
  readonly issuedAt: string | null;
  /** Only for the current key. */
  readonly atStore?: "works" | "dead" | "missing" | "disabled" | "rejected" | "unknown";
  /** Only for a waiting key. */
  readonly replacedAt?: string | null;
  readonly overlapEndsAt?: string | null;
  /** The running Pods that have it. `null` if they are unknown. */
  readonly holders: readonly Holder[] | null;
}

export interface Holder {
  /** Such as `Deployment web`. */
  readonly workload: string;
  readonly namespace: string;
  readonly pods: readonly string[];
}

export const findingCodes = [
  "overdue",
  "dead-key",
  "untracked-key",
  "changed-rights",
  "extra-key",
  "extra-group",
  "extra-policy",
  "extra-right",
  "missing-record",
  "missing-secret",
  "changed-secret",
  "missing-bucket",
  "old-key",
  "revoked-key-in-use",
  "incomplete",
] as const;

export interface Finding {
  readonly code: (typeof findingCodes)[number];
  /** For an extra key, group, policy or right, its name in the store. */
  readonly name?: string;
  /** For the column `STATUS`. */
  readonly summary: string;
  /** What was found, and what to do. */
  readonly message: string;
}

export interface Unchecked {
  readonly check:
    | "schedule"
    | "key"
    | "rights"
    | "extras"
    | "other keys"
    | "bucket"
    | "Secret"
    | "entries"
    | "Pods"
    | "idle workloads";
  readonly reason: string;
  /** False if this source or network never allows the check. */
  readonly failed: boolean;
}
