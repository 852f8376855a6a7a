// The only place that decides whether a key is revoked. Read this folder in the order decision.ts, situation.ts (the
// cause and the limits), holders.ts (the Pods), facts.ts (the requests), revoke.ts and waiting-list.ts (the actions).

/** Why a key is due to be revoked. */
export type RevokeCause =
  /** A schedule, a change of rights or a revert replaced it. */
  | "routine"
  /** `rotation.trigger` changed, so it may have leaked. */
  | "trigger"
  /** Its access moved to another bucket or Driver. */
  | "move"
  /** Its access is removed, swapped for another, destroyed, or deleted before its replacement. */
  | "removal"
  /** A grant for the same account, or its forced replacement, would end it before any Pod has the new key. */
  | "reissue";

/** What happens to a key whose Pods nothing restarts. */
export type WhenInUse = "keep" | "revoke";

/** The Pods that hold a key, by what moves them to the new one. */
export interface Holders<Pod = unknown> {
  /** Terminating, or in a rollout. */
  readonly leaving: readonly Pod[];
  /** A later step of this update rolls them out, so waiting for them now would never end. */
  readonly upcoming: readonly Pod[];
  readonly staying: readonly Pod[];
}

/** What is known about one key. An absent fact does not apply. */
export interface RevokeFacts {
  readonly cause: RevokeCause;
  /** The account existed before its resource did. */
  readonly adopted?: boolean | undefined;
  /** Another resource has the same account. */
  readonly shared?: boolean | undefined;
  /** Why the new key cannot take its place yet. */
  readonly replacement?: "notGranted" | "sameKey" | "notInSecret" | undefined;
  /** The current account lists it as a waiting key. Only then does keeping it leave it in the state. */
  readonly listed?: boolean | undefined;
  /** The store had it and the state did not, and it is newer than the state's key. */
  readonly isNewer?: boolean | undefined;
  /** The Secret through which its Pods are found. */
  readonly secret?: unknown;
  /** `cancelled`: the key was already waiting, and the program sets `overlapHours` to 0. */
  readonly overlap?: "running" | "cancelled" | undefined;
  /** `forbidden`: the user may not list Pods. `unknown`: the request failed. */
  readonly holders?: Holders | "forbidden" | "unknown" | undefined;
  readonly whenInUse?: WhenInUse | undefined;
  /** `PULUMI_COSI_POD_WAIT_SECONDS` is 0. */
  readonly forced?: boolean | undefined;
  /** The limit of the wait has not been reached. */
  readonly mayWait?: boolean | undefined;
  /** The Secret has just changed, so Reloader or a mounted file may still follow. */
  readonly mayCatchUp?: boolean | undefined;
}

export type RevokeDecision =
  | { readonly action: "revoke" }
  | { readonly action: "wait"; readonly reason: "leaving" | "unknown" | "catchUp" }
  /** The account is not this resource's to revoke, and leaves its state. */
  | { readonly action: "release"; readonly reason: "adopted" | "shared" | "sameKey" | "unseen" }
  /** The key stays in the state as a waiting key. */
  | { readonly action: "keep"; readonly reason: "overlap" | "notInSecret" | "upcoming" | "staying" }
  /** The key stays in the state because the operation fails. */
  | {
      readonly action: "reject";
      readonly reason: "notGranted" | "notInSecret" | "leaving" | "unknown" | "staying" | "reissue";
    };

const revoke = { action: "revoke" } as const;

/** Decides what happens to a key. The first rule that applies wins. */
export function decideRevoke(facts: RevokeFacts): RevokeDecision {
  const { cause, replacement, holders, listed = false, mayWait = false } = facts;
  if (facts.shared === true) return { action: "release", reason: "shared" };
  if (facts.adopted === true) return { action: "release", reason: "adopted" };
  if (replacement === "notGranted") return { action: "reject", reason: replacement };
  if (replacement === "sameKey") return { action: "release", reason: replacement };
  // A newer key may be the one in use, so only the sight of its Pods, a removal or the user ends it.
  const isUnseen = facts.secret === undefined || typeof holders === "string";
  if (facts.isNewer === true && isUnseen && cause !== "removal" && facts.forced !== true)
    return { action: "release", reason: "unseen" };
  if (facts.overlap === "cancelled" && facts.isNewer !== true) return revoke;
  if (facts.overlap === "running" && listed && canStay(cause)) return { action: "keep", reason: "overlap" };
  if (replacement === "notInSecret") return { action: listed ? "keep" : "reject", reason: replacement };
  if (holders === undefined || holders === "forbidden" || facts.forced === true) return revoke;

  const waitFor = (reason: "leaving" | "unknown") =>
    ({ action: mayWait ? "wait" : "reject", reason }) as const;
  // A removal cannot keep its key, so at the limit it revokes where the other causes fail.
  if (cause === "removal" && !mayWait) return revoke;
  if (holders === "unknown") return waitFor("unknown");
  if (cause === "removal") return holders.leaving.length > 0 ? waitFor("leaving") : revoke;

  const keeps = staysForPods(facts);
  const isStaying = holders.staying.length > 0;
  if (cause === "reissue" && (isStaying || holders.upcoming.length > 0))
    return keeps ? { action: "reject", reason: "reissue" } : revoke;
  if (isStaying && keeps) return { action: listed ? "keep" : "reject", reason: "staying" };
  if (holders.upcoming.length > 0) return { action: "keep", reason: "upcoming" };
  if (holders.leaving.length > 0) return waitFor("leaving");
  return isStaying && mayWait && facts.mayCatchUp === true ? { action: "wait", reason: "catchUp" } : revoke;
}

/** After a move the old bucket may be deleted, and after a removal no state can list the key. So neither keeps it. */
function canStay(cause: RevokeCause): boolean {
  return cause !== "move" && cause !== "removal";
}

/** True if Pods that nothing restarts keep the key valid. After a `trigger` it may have leaked, so by default they do not. */
export function staysForPods({ cause, whenInUse }: Pick<RevokeFacts, "cause" | "whenInUse">): boolean {
  return canStay(cause) && (whenInUse ?? (cause === "trigger" ? "revoke" : "keep")) === "keep";
}

/** What a caller knows about a key whose Pods are not looked up. An absent fact does not apply. */
export interface KeyEvidence extends Pick<RevokeFacts, "adopted" | "shared"> {
  /** False if its grant failed, was interrupted or is being rolled back, so that no Secret got the key. */
  readonly handedOut?: boolean;
  /** False if the state lacks its credentials, so that no update can write them to a Secret. */
  readonly hasCredentials?: boolean;
  /** An earlier run has sent its revoke. */
  readonly revokeSent?: boolean;
  /** The store rejects the key or lacks its account, or another store has taken its place. */
  readonly store?: "rejectsKey" | "lacksAccount" | "replaced";
  /** When its token expires, in RFC 3339 format. */
  readonly expiry?: string | null;
  /** The state entry or Kubernetes object that lists the key is about to drop it. */
  readonly losesRecord?: boolean;
}

type EvidenceDecision = Extract<RevokeDecision, { action: "revoke" | "release" }> | { action: "keep" };

/** Decides what happens to a key without regard to Pods. The first rule that applies wins. */
export function decideByEvidence(key: KeyEvidence, now: number): EvidenceDecision {
  if (key.shared === true) return { action: "release", reason: "shared" };
  if (key.adopted === true) return { action: "release", reason: "adopted" };
  if (key.handedOut === false || key.hasCredentials === false) return revoke;
  if (key.revokeSent === true || key.store !== undefined) return revoke;
  if (Date.parse(key.expiry ?? "") <= now) return revoke;
  // The key still works, and Pods may hold it. Without a record no later run could revoke it, so it is revoked now.
  if (key.losesRecord === true) return revoke;
  return { action: "keep" };
}
