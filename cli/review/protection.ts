import { componentTypes } from "../../provider/models/descriptors";
import { sameValue } from "../../provider/util/values";
import { isControlled } from "./controller";
import { policyOf } from "./data";
import {
  isRetainedWithComponent,
  mayBeDeleted,
  plannedOutcome,
  storedOutcome,
  type DataOutcome,
} from "./deletion";
import type { Effect, Finding } from "./finding";
import { findPreviousOwners } from "./ownership";
import type { PlannedState, PlannedStep } from "./preview";
import { dataId, isAccess, isAdopted, isData, nounOf, subjectOf } from "./resources";
import { isHidden, knownProperties, readable, readableText } from "./values";

interface Lowered {
  readonly what: string;
  readonly why: string;
}

/** Reports weaker deletion policies, `protectData: false` and removed `protect` or `retainOnDelete` options. */
export function protectionFindings(steps: readonly PlannedStep[]): Finding[] {
  const previousOwners = findPreviousOwners(steps);
  const components = new Map(
    steps.filter(({ type }) => componentTypes.has(type)).map((one) => [one.urn, one]),
  );
  return steps.flatMap((step) => {
    const { after } = step;
    if (after === undefined) return [];
    if (isData(step)) return dataProtection(step, after, previousOwners(step));
    return isAccess(step) && (step.op === "update" || step.op === "same")
      ? accountProtection(step, after, components.get(after.links.parent ?? ""))
      : [];
  });
}

function dataProtection(
  step: PlannedStep,
  after: PlannedState,
  previousOwners: readonly PlannedStep[],
): Finding[] {
  // For an unchanged resource, the outputs (such as `adopted`) still apply.
  const next =
    step.op === "same" && step.before !== undefined ? storedOutcome(step.before) : plannedOutcome(after);
  if (!mayBeDeleted(next) || after.retainOnDelete) return [];
  const lowered = new Map<string, Finding>();
  for (const { urn, before } of previousOwners) {
    if (before === undefined) continue;
    const isUnchanged = (step.op === "same" || isControlled(step)) && urn === step.urn;
    // `onDelete` changes with the policy, and is visible even if the policy is secret.
    const onDelete = readable(after.inputs["onDelete"]);
    const isSamePolicy =
      isUnchanged ||
      (next === "unreadable" && onDelete !== undefined && onDelete === before.inputs["onDelete"]);
    const object = dataId({ before, name: step.name });
    const subject = `${nounOf(step)} ${object}`;
    const all = [
      ...byPolicy(subject, { before, next, isUnchanged: isSamePolicy }),
      ...byProtect(subject, before, after),
      ...byProtectData(subject, before, after, isUnchanged),
    ];
    for (const { what, why } of all) {
      lowered.set(what, { ...common(step, before, object), ...policyOf(next), what, why });
    }
  }
  return [...lowered.values()];
}

/** Reports a deletion policy that becomes `Delete`. @param subject Such as `bucket photos`. */
export function loweredPolicy(subject: string, before: PlannedState, after: PlannedState): Effect[] {
  const next = plannedOutcome(after);
  const lowered = mayBeDeleted(next) ? byPolicy(subject, { before, next, isUnchanged: false }) : [];
  return lowered.map((one) => ({ category: "protection-lowered", ...policyOf(next), ...one }));
}

function byPolicy(
  subject: string,
  { before, next, isUnchanged }: { before: PlannedState; next: DataOutcome; isUnchanged: boolean },
): Lowered[] {
  const previous = storedOutcome(before);
  if (!before.retainOnDelete && (previous === "deleted" || isUnchanged)) return [];
  const will = next === "deleted" ? "will" : "may";
  const what = `${subject} ${will} be deleted with its resource instead of retained`;
  return [{ what, why: policyReason(previous, next, before.retainOnDelete) }];
}

function policyReason(previous: DataOutcome, next: DataOutcome, isRetained: boolean): string {
  if (next === "unreadable") return notShown("deletionPolicy");
  if (isRetained && (previous === "deleted" || previous === "unreadable"))
    return optionRemoved("retainOnDelete");
  if (previous === "unreadable") return notShown("the previous deletionPolicy");
  return previous === "adopted"
    ? "it was previously adopted and never deleted"
    : "deletionPolicy changes from Retain to Delete";
}

function byProtect(subject: string, before: PlannedState, after: PlannedState): Lowered[] {
  if (!before.links.isProtected || after.links.isProtected) return [];
  const what = `a later change or destroy may delete ${subject}`;
  return [{ what, why: optionRemoved("protect") }];
}

function byProtectData(
  subject: string,
  before: PlannedState,
  after: PlannedState,
  isUnchanged: boolean,
): Lowered[] {
  const newValue = after.inputs["protectData"];
  const oldValue = knownProperties(before)["protectData"];
  if (isUnchanged && sameValue(oldValue, newValue)) return [];
  if (oldValue === false || !(newValue === false || isHidden(newValue))) return [];
  const what = `a later change may replace ${subject} and delete its data`;
  return [{ what, why: newValue === false ? "protectData changes to false" : notShown("protectData") }];
}

/** @param component Its `protect` option also guards the account, which is left unprotected for rotations. */
function accountProtection(
  step: PlannedStep,
  after: PlannedState,
  component: PlannedStep | undefined,
): Finding[] {
  const { before } = step;
  const isRetained = (state: PlannedState) => state.retainOnDelete || isRetainedWithComponent(state);
  const isProtected = (...states: (PlannedState | undefined)[]) =>
    states.some((one) => one?.links.isProtected);
  if (before === undefined || isRetained(after) || isAdopted(after)) return [];
  const account = readableText(before, "accountId", "name") ?? step.name;
  const finding = (what: string, option: string): Finding => ({
    ...common(step, before, account),
    what,
    why: optionRemoved(option),
  });
  const isUnprotected = isProtected(before, component?.before) && !isProtected(after, component?.after);
  return [
    ...(isRetained(before)
      ? [
          finding(
            `account ${account} will be revoked with its resource instead of retained`,
            "retainOnDelete",
          ),
        ]
      : []),
    ...(isUnprotected ? [finding(`a later change or destroy may revoke account ${account}`, "protect")] : []),
  ];
}

function common(
  step: PlannedStep,
  before: PlannedState,
  object: string,
): Omit<Finding, "what" | "why" | "policy"> {
  return {
    category: "protection-lowered",
    ...subjectOf(step, before),
    object,
  };
}

function optionRemoved(option: string): string {
  return `${option} is removed`;
}

function notShown(property: string): string {
  return `the preview does not show ${property}`;
}
