import { isControlled, isHandover } from "./controller";
import { dropsTables } from "./databases";
import {
  deletedUrns,
  retainingOption,
  storedOutcome,
  type DataOutcome,
  type RetainingOption,
} from "./deletion";
import type { Finding } from "./finding";
import { findLeftByAdopters } from "./former-adopters";
import { findNewOwners, type HasNewOwner } from "./ownership";
import type { PlannedState, PlannedStep } from "./preview";
import { dataId, isAccess, isData, isGuestAccess, nounOf, reasonOf, subjectOf } from "./resources";
import { hiddenOrValue, knownProperties, readableText } from "./values";

/** Reports data that a deletion or replacement destroys or orphans. */
export function dataFindings(steps: readonly PlannedStep[]): Finding[] {
  const hasNewOwner = findNewOwners(steps);
  const deleted = deletedUrns(steps);
  const isLeftByAdopter = findLeftByAdopters(steps);
  return steps
    .filter(({ op }) => op === "delete" || op === "replace")
    .flatMap((step) => {
      const { before } = step;
      if (before === undefined || isHandover(step)) return [];
      const option = retainingOption(before, deleted);
      if (isData(step)) return dataFinding(step, before, option, hasNewOwner, isLeftByAdopter(step, before));
      return isAccess(step) && option === undefined ? sharedBucketFinding(step, before) : [];
    });
}

function dataFinding(
  step: PlannedStep,
  before: PlannedState,
  option: RetainingOption | undefined,
  hasNewOwner: HasNewOwner,
  isLeftByAdopter: boolean,
): Finding[] {
  const outcome = stepOutcome(step, before);
  const isDeleted = outcome !== "kept" && option === undefined && !isLeftByAdopter;
  if (outcome === "adopted" || hasNewOwner(step, isDeleted)) return [];
  const id = dataId(step);
  const subject = `${nounOf(step)} ${id}`;
  const finding = (category: Finding["category"], what: string): Finding => ({
    ...common(step, before, id),
    ...policyOf(outcome),
    category,
    what,
  });

  if (option !== undefined) {
    const what = `${subject} is retained by ${option} but no longer managed`;
    return [finding("orphaned-data", what)];
  }
  if (outcome === "kept") return [finding("orphaned-data", `${subject} is retained but no longer managed`)];
  if (isLeftByAdopter) {
    const what = `${subject} is retained but no longer managed, because a resource that had adopted it moves to other data`;
    return [finding("orphaned-data", what)];
  }
  const verb = outcome === "deleted" ? "is" : "may be";
  const [setting, parameter] = ["settings", "parameters"].map((input) =>
    hiddenOrValue(knownProperties(before), `${input}.emptyOnDelete`),
  );
  const emptied = (setting ?? parameter === "true") === true ? " with all its objects" : "";
  const dropped = dropsTables(knownProperties(before)) === true ? " with all its tables" : "";
  const replaced = step.op === "replace" ? " and replaced" : "";
  const what = `${subject} ${verb} deleted${emptied}${dropped}${replaced}${uncertainty(outcome)}`;
  return [finding("data-loss", what)];
}

/** Deleting the last access to a shared bucket deletes the bucket if its owner has already released it. */
function sharedBucketFinding(step: PlannedStep, before: PlannedState): Finding[] {
  if (!isGuestAccess(before)) return [];
  const id = readableText(before, "bucketId", "bucketName") ?? step.name;
  const what = `bucket ${id} may be deleted, if its owner has released it and this is its last binding`;
  return [{ ...common(step, before, id), category: "data-loss", what }];
}

function common(
  step: PlannedStep,
  before: PlannedState,
  object: string,
): Omit<Finding, "category" | "what" | "policy"> {
  return {
    ...subjectOf(step, before),
    object,
    why: reasonOf(step),
  };
}

function uncertainty(outcome: DataOutcome): string {
  return outcome === "deleted" ? "" : ": the preview does not show its deletionPolicy";
}

/** A replacement retains the old data if the state or the program says `Retain`. */
export function stepOutcome({ op, type, after }: PlannedStep, before: PlannedState): DataOutcome {
  // In controller mode, the program has no policy.
  if (op !== "replace" || after === undefined || isControlled({ type })) return storedOutcome(before);
  // Under --replace, the provider may not match a renamed resource to its old state. Neither can another provider process.
  const isMatched =
    before.links.provider === after.links.provider &&
    ["logicalName", "parent"].every((key) => before.inputs[key] === after.inputs[key]);
  return storedOutcome(before, isMatched ? after.inputs : undefined);
}

/** The `policy` field of a finding. Omitted if the policy is hidden. */
export function policyOf(outcome: DataOutcome): Pick<Finding, "policy"> {
  if (outcome === "unreadable") return {};
  return { policy: outcome === "deleted" ? "Delete" : "Retain" };
}
