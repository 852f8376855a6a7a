// The only place that decides whether a key is revoked. Read this folder in this order: decision.ts, situation.ts (why
// the key ends), periods.ts (which Pods may hold it), holders.ts (what moves those Pods), facts.ts (the requests), and
// then revoke.ts and waiting-list.ts (the actions).

/** Why a key is due to be revoked. */
export type RevokeCause =
  /** A schedule, a revert or another edit has replaced the key. */
  | "routine"
  /** The key of an app component is known to have rights that its successor lacks. */
  | "narrowing"
  /** `rotation.trigger` has changed, so the key may have leaked. */
  | "trigger"
  /** The access has moved to another bucket or Driver. */
  | "move"
  /** The access is removed, swapped for another, destroyed, or deleted before its replacement. */
  | "removal"
  /** The same account is granted again, as by `--replace`. That ends the key before any Pod can have a new one. */
  | "reissue";

/** What happens to a key whose Pods nothing restarts. */
export type WhenInUse = "keep" | "revoke";

/** The Pods that hold a key, by what moves them to the new key. */
export interface Holders<Pod = unknown> {
  /** These Pods are terminating, or a rollout is replacing them. */
  readonly leaving: readonly Pod[];
  /** A later step of this update rolls these Pods out. Waiting for them now would block that step. */
  readonly upcoming: readonly Pod[];
  /** Nothing restarts these Pods. */
  readonly staying: readonly Pod[];
}

/** What is known about one key. An absent fact does not apply. */
export interface RevokeFacts {
  readonly cause: RevokeCause;
  /** The user created the account, and the program uses it through `existingAccount`. */
  readonly adopted?: boolean | undefined;
  /** The adopted key has `waitForPods`: another provider deletes it as soon as this access releases it. */
  readonly waitsForPods?: boolean | undefined;
  /** Another resource has the same account. */
  readonly shared?: boolean | undefined;
  /** Why the new key cannot take the old key's place: its grant failed, it is the same key, or the Secret lacks it. */
  readonly replacement?: "notGranted" | "sameKey" | "notInSecret" | undefined;
  /** The current account lists the key as a waiting key. An unlisted key that stays valid would vanish from the state. */
  readonly listed?: boolean | undefined;
  /** A refresh found the key in the store, and it is newer than the key of the state, which is therefore outdated. */
  readonly isNewer?: boolean | undefined;
  /** The store has confirmed that it no longer has the key. */
  readonly isGone?: boolean | undefined;
  /** The Secret through which the key's Pods are found. */
  readonly secret?: unknown;
  /** `cancelled`: the key was already waiting, and the program sets `overlapHours` to 0. */
  readonly overlap?: "running" | "cancelled" | undefined;
  /** `forbidden`: the user may not list Pods. `unknown`: the request failed. */
  readonly holders?: Holders | "forbidden" | "unknown" | undefined;
  /** Decide as if a Pod that nothing restarts held the key, although the holders are unknown. */
  readonly assumeHeld?: boolean | undefined;
  readonly whenInUse?: WhenInUse | undefined;
  /** `PULUMI_COSI_POD_WAIT_SECONDS` is 0. */
  readonly forced?: boolean | undefined;
  /** The time limit for waiting has not been reached. */
  readonly mayWait?: boolean | undefined;
  /** The Secret has just changed, so Reloader may still restart the Pods, or they may reread a mounted file. */
  readonly mayCatchUp?: boolean | undefined;
  /** The user has cancelled the run, as with Ctrl-C. */
  readonly isCancelled?: boolean | undefined;
}

export type RevokeDecision =
  | { readonly action: "revoke" }
  | { readonly action: "wait"; readonly reason: "leaving" | "unknown" | "catchUp" | "held" }
  /** This resource stops tracking the key without revoking it. */
  | { readonly action: "release"; readonly reason: "adopted" | "shared" | "sameKey" | "unseen" }
  /** The key stays in the state as a waiting key. */
  | { readonly action: "keep"; readonly reason: "overlap" | "notInSecret" | "upcoming" | "staying" }
  /** The operation fails, so the key stays valid and its state entry remains. */
  | {
      readonly action: "reject";
      readonly reason:
        | "notGranted"
        | "notInSecret"
        | "leaving"
        | "unknown"
        | "staying"
        | "reissue"
        | "held"
        | "cancelled";
    };

const revoke = { action: "revoke" } as const;

/** Decides what happens to a key. A cancelled run neither waits nor ends a key under Pods. */
export function decideRevoke(facts: RevokeFacts): RevokeDecision {
  const decision = decideUncancelled(facts);
  if (facts.isCancelled !== true) return decision;
  const { holders } = facts;
  const isHeld = typeof holders === "object" ? isAnyPod(holders) : holders === "unknown";
  const cutsOff = decision.action === "revoke" && isHeld && facts.isGone !== true;
  return decision.action === "wait" || cutsOff ? { action: "reject", reason: "cancelled" } : decision;
}

function isAnyPod({ leaving, upcoming, staying }: Holders): boolean {
  return [leaving, upcoming, staying].some((pods) => pods.length > 0);
}

/** The first rule that applies wins. */
function decideUncancelled(facts: RevokeFacts): RevokeDecision {
  const { cause, replacement, holders, listed = false, mayWait = false } = facts;
  if (facts.waitsForPods === true) return decideRelease(facts);
  if (facts.shared === true) return { action: "release", reason: "shared" };
  if (facts.adopted === true) return { action: "release", reason: "adopted" };
  if (replacement === "notGranted") return { action: "reject", reason: replacement };
  if (replacement === "sameKey") return { action: "release", reason: replacement };
  if (facts.isGone === true) return revoke;
  // If the state is outdated, the application probably uses the newer key. When its Pods cannot be listed, revoking could
  // cut the application off unnoticed, so the key is revoked only by a removal or when the user forces it.
  const isUnseen = facts.secret === undefined || (typeof holders === "string" && facts.assumeHeld !== true);
  if (facts.isNewer === true && isUnseen && cause !== "removal" && facts.forced !== true)
    return { action: "release", reason: "unseen" };
  if (facts.overlap === "cancelled" && facts.isNewer !== true) return revoke;
  if (facts.overlap === "running" && listed && canStay(cause)) return { action: "keep", reason: "overlap" };
  if (replacement === "notInSecret") return { action: listed ? "keep" : "reject", reason: replacement };
  if (holders === undefined || holders === "forbidden" || facts.forced === true) return revoke;

  const waitFor = (reason: "leaving" | "unknown") =>
    ({ action: mayWait ? "wait" : "reject", reason }) as const;
  // At the time limit, other causes fail the update and keep the key. A removal revokes, so that `destroy` always ends.
  if (cause === "removal" && !mayWait) return revoke;
  if (holders === "unknown" && facts.assumeHeld === true && staysForPods(facts))
    return { action: "keep", reason: "staying" };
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

/**
 * Decides about a key that another provider deletes once the access has released it. Only a delete of ours that waits or
 * fails holds back that provider's delete. Such a key cannot become a waiting key, so the cause, `whenInUse` and an overlap
 * do not apply: the key is released when no Pod holds it, and otherwise the update fails.
 */
function decideRelease(facts: RevokeFacts): RevokeDecision {
  const { cause, replacement, holders, mayWait = false } = facts;
  const release = { action: "release", reason: facts.shared === true ? "shared" : "adopted" } as const;
  if (cause === "removal") {
    const ofOwnKey = decideRevoke({ cause, holders, mayWait, forced: facts.forced });
    return ofOwnKey.action === "wait" ? ofOwnKey : release;
  }
  if (replacement === "sameKey") return release;
  if (replacement !== undefined) return { action: "reject", reason: replacement };
  if (holders === undefined || facts.forced === true) return release;
  // The program has asked for this check, so a missing permission stops the update instead of skipping the check.
  if (holders === "forbidden") return { action: "reject", reason: "unknown" };
  const action = mayWait ? "wait" : "reject";
  if (holders === "unknown") return { action, reason: "unknown" };
  if (!isAnyPod(holders)) return release;
  return cause === "reissue" ? { action: "reject", reason: "reissue" } : { action, reason: "held" };
}

/**
 * True if the key can become a waiting key. After a move, the old bucket may be deleted. After a removal, no state entry
 * remains that could list the key and revoke it later.
 */
function canStay(cause: RevokeCause): boolean {
  return cause !== "move" && cause !== "removal";
}

/** True if the key may have leaked, or opens more than the program allows now. Pods do not keep such a key valid by default. */
export function isUrgent(cause: RevokeCause | undefined): boolean {
  return cause === "trigger" || cause === "narrowing" || cause === "move";
}

/** True if the key stays valid for Pods that nothing restarts. */
export function staysForPods({ cause, whenInUse }: Pick<RevokeFacts, "cause" | "whenInUse">): boolean {
  // Equivalent mutant: `"revoke"` to `""`, because the value is only compared with "keep".
  return canStay(cause) && (whenInUse ?? (isUrgent(cause) ? "revoke" : "keep")) === "keep";
}

/** What a caller knows about a key whose Pods are not looked up. An absent fact does not apply. */
export interface KeyEvidence extends Pick<RevokeFacts, "adopted" | "shared"> {
  /** False if the key's grant failed, was interrupted or is being rolled back, so that no Secret got the key. */
  readonly handedOut?: boolean;
  /** False if the state lacks the key's secret, so that no update can write the key to a Secret. */
  readonly hasCredentials?: boolean;
  /** An earlier run has already asked the driver to revoke the key. */
  readonly revokeSent?: boolean;
  /** The store rejects the key or lacks its account, or the Driver now points at another store. */
  readonly store?: "rejectsKey" | "lacksAccount" | "replaced";
  /** When the token expires, in RFC 3339 format. */
  readonly expiry?: string | null;
  /** The last state entry or Kubernetes object that records the key is about to be deleted. */
  readonly losesRecord?: boolean;
}

type EvidenceDecision = Extract<RevokeDecision, { action: "revoke" | "release" }> | { action: "keep" };

/** Decides what happens to a key without regard to Pods. The first rule that applies wins. */
export function decideByEvidence(key: KeyEvidence, now: number): EvidenceDecision {
  if (key.shared === true) return { action: "release", reason: "shared" };
  if (key.adopted === true) return { action: "release", reason: "adopted" };
  if (key.handedOut === false || key.hasCredentials === false) return revoke;
  if (key.revokeSent === true || key.store !== undefined) return revoke;
  // Equivalent mutant: `typeof key.expiry === "string"` to `true`, because an absent expiry parses as NaN.
  if (typeof key.expiry === "string" && Date.parse(key.expiry) <= now) return revoke;
  // The key still works, and Pods may hold it. Without a record no later run could revoke it, so it is revoked now.
  if (key.losesRecord === true) return revoke;
  return { action: "keep" };
}
