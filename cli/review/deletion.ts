import type { PlannedState, PlannedStep } from "./preview";
import { isHidden, isUnknown, knownProperties } from "./values";

/** What deleting a resource does to its data. `unreadable` means that the policy is hidden. */
export type DataOutcome = "deleted" | "kept" | "adopted" | "unreadable";

/** The outcome according to the stored state. A state without a policy counts as unreadable. */
export function storedOutcome(state: Pick<PlannedState, "inputs" | "outputs">): DataOutcome {
  return outcomeOf(state, undefined);
}

/** The outcome according to the new inputs, in which the policy defaults to Retain. */
export function plannedOutcome({ inputs }: Pick<PlannedState, "inputs">): DataOutcome {
  return outcomeOf({ inputs, outputs: {} }, "Retain");
}

export function mayBeDeleted(outcome: DataOutcome): boolean {
  return outcome === "deleted" || outcome === "unreadable";
}

function outcomeOf(state: Pick<PlannedState, "inputs" | "outputs">, policy: string | undefined): DataOutcome {
  const known = knownProperties(state);
  const existing = known["existingBucketId"] ?? known["existingDeploymentId"];
  // An unknown ID may turn out to be absent.
  const isGiven = (existing ?? "") !== "" && !isUnknown(existing);
  if (isGiven || known["adopted"] === true) return "adopted";
  return parseOnDelete(known["onDelete"]) ?? policyOutcome(known["deletionPolicy"] ?? policy);
}

/** Parses the stored `onDelete` property, which is readable even if the policy is secret. */
function parseOnDelete(onDelete: unknown): DataOutcome | undefined {
  if (typeof onDelete !== "string" || isHidden(onDelete)) return undefined;
  const [, verb, why] = /^(?:revokes its account, )?(DELETES|keeps) .*\(([^()]*)\)$/s.exec(onDelete) ?? [];
  if (verb === "DELETES") return "deleted";
  if (verb !== "keeps") return undefined;
  return why === "it existed before" ? "adopted" : "kept";
}

function policyOutcome(policy: unknown): DataOutcome {
  if (policy === "Retain") return "kept";
  return policy === "Delete" ? "deleted" : "unreadable";
}

/** Resource options that make Pulumi skip the provider's delete. */
export type RetainingOption = "retainOnDelete" | "deletedWith";

export function deletedUrns(steps: readonly PlannedStep[]): ReadonlySet<string> {
  return urnsOf(steps, ["delete"]);
}

export function deletedOrReplacedUrns(steps: readonly PlannedStep[]): ReadonlySet<string> {
  return urnsOf(steps, ["delete", "replace"]);
}

function urnsOf(steps: readonly PlannedStep[], ops: readonly string[]): ReadonlySet<string> {
  return new Set(steps.filter(({ op }) => ops.includes(op)).map(({ urn }) => urn));
}

/** @param deleted URNs deleted in the same operation. */
export function retainingOption(
  state: PlannedState | undefined,
  deleted: ReadonlySet<string>,
): RetainingOption | undefined {
  if (state?.retainOnDelete === true) return "retainOnDelete";
  const { deletedWith } = state?.links ?? {};
  return deletedWith !== undefined && deleted.has(deletedWith) ? "deletedWith" : undefined;
}
