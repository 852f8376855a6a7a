// The only place that decides whether data is deleted.
// docs/development/architecture.md prints it as a table, which is also its test.

/** Whether deleting or replacing a resource deletes its data in the backend. */
export type DeletionPolicy = "Retain" | "Delete";

/** A policy as far as the caller can read it. */
export type ObservedPolicy = DeletionPolicy | "unknown";

/**
 * How the store that responds compares with the store in the state. All but the last two have the resource's ownership record.
 *
 * - `same`: nothing has changed.
 * - `sameAddress`: only the ID or the administrator differs, as after `pg_upgrade`.
 * - `otherAddress`: the ID is equal or unknown. It is either the same store, or a clone that has kept the ID.
 * - `copy`: the address and the ID differ.
 * - `leftoverRecord`: the address differs, and the store has the record but not the data.
 * - `noRecord`: the user has accepted a store that lacks the record.
 * - `lostRecord`: it is the store in the state, but a settled read shows a bucket without any record.
 */
export type StoreMatch =
  | "same"
  | "sameAddress"
  | "otherAddress"
  | "copy"
  | "leftoverRecord"
  | "noRecord"
  | "lostRecord";

/** What is known about a bucket or deployment whose resource is deleted or replaced. */
export interface DeletionFacts {
  /** The policy in the state. */
  readonly state: ObservedPolicy;
  /** The policy in the program. Absent if the program does not run or no longer declares the resource. */
  readonly program?: ObservedPolicy | undefined;
  /** The policies of the Kubernetes objects. Absent or empty if there are none, or if they have not been read yet. */
  readonly live?: readonly ObservedPolicy[] | undefined;
  /** The bucket existed before its resource did. */
  readonly adopted?: boolean | undefined;
  /** Another resource uses the bucket. */
  readonly inUse?: boolean | "unknown" | undefined;
  /** The deletion is part of a replacement, and `protectData` applies. */
  readonly protectedReplacement?: boolean | undefined;
  /** A controller applies the live policy once the claim is deleted, so the state and the program cannot retain. */
  readonly byController?: boolean | undefined;
  /** Absent until the store has been asked, and if the driver reports no store. */
  readonly store?: StoreMatch | undefined;
  /** The deletion may be part of a replacement that creates the new bucket afterwards. */
  readonly deletesFirst?: boolean | undefined;
}

export type DeletionDecision =
  | {
      readonly action: "retain";
      readonly reason:
        | "adopted"
        | "inUse"
        | "state"
        | "program"
        | "live"
        | "unknown"
        | "noRecord"
        | "lostRecord"
        | "copy";
    }
  | {
      readonly action: "reject";
      readonly reason: "protectData" | "liveDeletes" | "mayBeInUse" | "moving" | "lostRecord";
    }
  | { readonly action: "delete"; readonly reason: "policy" | "unknown" };

/** Decides what happens to the data. The first rule that applies wins. */
export function decideDeletion(facts: DeletionFacts): DeletionDecision {
  const { state, program, live = [] } = facts;
  if (facts.adopted === true) return { action: "retain", reason: "adopted" };
  if (facts.inUse === true) return { action: "retain", reason: "inUse" };
  if (facts.byController === true) {
    const applied = live.length === 0 ? state : controllerPolicy(live);
    if (applied === "Retain") return { action: "retain", reason: "live" };
    if (state === "Retain") return { action: "reject", reason: "liveDeletes" };
    if (facts.protectedReplacement === true) return { action: "reject", reason: "protectData" };
    // A team without rights on cluster-scoped objects can never read the policy, and must still be able to destroy.
    return { action: "delete", reason: applied === "Delete" ? "policy" : "unknown" };
  }
  if (state === "Retain") return { action: "retain", reason: "state" };
  if (facts.protectedReplacement === true) return { action: "reject", reason: "protectData" };
  if (program === "Retain") return { action: "retain", reason: "program" };
  if (live.includes("Retain")) return { action: "retain", reason: "live" };
  if (facts.inUse === "unknown") return { action: "reject", reason: "mayBeInUse" };
  if ([state, program, ...live].includes("unknown")) return { action: "retain", reason: "unknown" };
  return decideByStore(facts);
}

/** The last rules, for a bucket that every policy deletes. */
function decideByStore({ store, deletesFirst = false }: DeletionFacts): DeletionDecision {
  if (store === "noRecord") return { action: "retain", reason: "noRecord" };
  // The bucket may be someone else's. A replacement that deletes first may need its name, which then stays taken.
  if (store === "lostRecord") return { action: deletesFirst ? "reject" : "retain", reason: "lostRecord" };
  // The replacement would delete the copy. Its revert would be another replacement, and delete the original.
  if (deletesFirst && (store === "otherAddress" || store === "copy"))
    return { action: "reject", reason: "moving" };
  if (store === "copy") return { action: "retain", reason: "copy" };
  return { action: "delete", reason: "policy" };
}

/** Only this module can create a permit, and the function that sends a delete requires one. So no delete skips the decision. */
const permit = Symbol("delete");
export type DeletePermit = typeof permit;

/** The final decision, after the store has been asked. It has a permit only if the data is to be deleted. */
export function permitDeletion(
  facts: DeletionFacts,
  store: StoreMatch | undefined,
): DeletionDecision & { readonly permit?: DeletePermit } {
  const decision = decideDeletion({ ...facts, store });
  return decision.action === "delete" ? { ...decision, permit } : decision;
}

/** The stored properties that the decision depends on, in any form in which a state or a preview has them. */
export type StoredProperties = Readonly<
  Partial<
    Record<
      "deletionPolicy" | "existingBucketId" | "existingDeploymentId" | "takeOwnershipFrom" | "adopted",
      unknown
    >
  >
>;

/** The facts of a resource's own properties. They predict a deletion; `gatherFacts` adds what decides it. */
export function storedFacts(stored: StoredProperties): DeletionFacts {
  const isGiven = (stored.existingBucketId ?? stored.existingDeploymentId ?? null) !== null;
  return {
    state: observedPolicy(stored.deletionPolicy),
    adopted: (isGiven && (stored.takeOwnershipFrom ?? null) === null) || stored.adopted === true,
  };
}

/** True if the data is deleted. */
export function deletesData(facts: DeletionFacts): boolean {
  return decideDeletion(facts).action === "delete";
}

/** The policy that a controller applies. Rook resets an ObjectBucket from its class, so all objects must retain. */
export function controllerPolicy(live: readonly ObservedPolicy[]): ObservedPolicy {
  if (live.includes("Delete")) return "Delete";
  return live.length === 0 || live.includes("unknown") ? "unknown" : "Retain";
}

/** OS1-011, OBC-088, DEP-092: `Retain` is the only edit of a class that reaches an existing claim. `Delete` never does. */
export function becomesRetained(stored: string | undefined, declared: string | undefined): boolean {
  return stored === "Delete" && declared === "Retain";
}

/** Reads a policy field. Any other value, such as a secret or an unknown value in a preview, is `unknown`. */
export function observedPolicy(value: unknown): ObservedPolicy {
  return value === "Retain" || value === "Delete" ? value : "unknown";
}

/**
 * The worst case, for callers that predict a deletion instead of performing it. The provider may know the facts that a
 * preview hides.
 */
export function mayLoseData(decision: DeletionDecision): boolean {
  return decision.action !== "retain" || decision.reason === "unknown";
}
