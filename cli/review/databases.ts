import type { Effect, Finding } from "./finding";
import { findPreviousOwners } from "./ownership";
import { mayChange, type PlannedState, type PlannedStep } from "./preview";
import { dataId, dataKindOf, isData, nounOf, subjectOf } from "./resources";
import { hiddenOrValue, isHidden, knownProperties, readable } from "./values";

/** Reports a database whose tables lose their protection, or whose logins gain the rights of its owner. */
export function databaseFindings(steps: readonly PlannedStep[]): Finding[] {
  const previousOwners = findPreviousOwners(steps);
  return steps
    .filter((step) => isData(step) && dataKindOf(step) === "deployment")
    .flatMap((step) => {
      const { op, after } = step;
      const [owner] = previousOwners(step);
      const before = owner?.before;
      const isMoved = op === "replace" && owner !== step;
      if (op === "same" || after === undefined) return [];
      if (isMoved || before === undefined) return adoptionFindings(step, after);
      const object = dataId({ before, name: step.name });
      const common = { ...subjectOf(step, before), object };
      const subject = `${nounOf(step)} ${object}`;
      const isUnchanged = !mayChange(step, "parameters", "ownsDatabase");
      const gained = gainedOwnership(subject, before, after, { isUnchanged });
      return [...lostProtection(subject, before, after), ...gained].map((effect) => ({
        ...common,
        ...effect,
      }));
    });
}

/** A new database widens nothing, but an adopted one may already have `admin` logins. */
function adoptionFindings(step: PlannedStep, after: PlannedState): Finding[] {
  const id = after.inputs["existingDeploymentId"] ?? null;
  if (id === null || !["create", "replace"].includes(step.op)) return [];
  const object = readable(id) ?? step.name;
  return gainedOwnership(`${nounOf(step)} ${object}`, { inputs: {}, outputs: {} }, after).map((effect) => ({
    ...subjectOf(step, after),
    object,
    ...effect,
  }));
}

/** Whether a deletion also drops the tables, or `undefined` if the preview hides that. */
export function dropsTables(properties: PlannedState["inputs"]): boolean | undefined {
  const value = properties["dropOnDelete"] ?? hiddenOrValue(properties, "parameters.onDelete");
  return isHidden(value) ? undefined : value === true || value === "drop";
}

/** Reports tables that a deletion newly drops. @param subject Such as `database orders`. */
export function lostProtection(subject: string, before: PlannedState, { inputs }: PlannedState): Effect[] {
  const stored = knownProperties(before);
  // After a failed update, the state has the new value, and the record may have either.
  const isApplied = ![stored["__pendingParameters"]].flat().includes("onDelete");
  const drops = dropsTables(inputs);
  const isAdopted =
    readable(inputs["existingDeploymentId"]) !== undefined && (inputs["takeOwnershipFrom"] ?? null) === null;
  if (drops === false || isAdopted || (isApplied && dropsTables(stored) === true)) return [];
  const input =
    (inputs["dropOnDelete"] ?? stored["dropOnDelete"] ?? null) === null
      ? "parameters.onDelete"
      : "dropOnDelete";
  // A request keeps the parameters that it copied from its class.
  if (input !== "dropOnDelete" && inputs["objects"] !== undefined) return [];
  return [
    {
      category: "protection-lowered",
      what: `deleting ${subject} ${drops ? "will" : "may"} also drop its tables`,
      why: drops ? `${input} changed` : `the preview does not show ${input}`,
    },
  ];
}

/** `undefined` if the preview hides it. */
function ownsDatabase(properties: PlannedState["inputs"]): boolean | undefined {
  const value = properties["ownsDatabase"] ?? hiddenOrValue(properties, "parameters.ownsDatabase");
  return isHidden(value) ? undefined : value === true || value === "true";
}

/**
 * Reports `admin` logins that newly get the rights of the database's owner.
 *
 * @param isUnchanged The inputs that can set it are known to stay the same, even if they are secret.
 */
export function gainedOwnership(
  subject: string,
  before: Pick<PlannedState, "inputs" | "outputs">,
  { inputs }: PlannedState,
  { isUnchanged = false } = {},
): Effect[] {
  const stored = knownProperties(before);
  const isApplied = ![stored["__pendingParameters"]].flat().includes("ownsDatabase");
  const owns = ownsDatabase(inputs);
  if (owns === false || (isApplied && (ownsDatabase(stored) ?? isUnchanged))) return [];
  const input = (inputs["ownsDatabase"] ?? null) === null ? "parameters.ownsDatabase" : "ownsDatabase";
  // A request keeps the parameters that it copied from its class.
  if (input !== "ownsDatabase" && inputs["objects"] !== undefined) return [];
  return [
    {
      category: "access-widening",
      what: `the admin logins of ${subject} ${owns ? "will" : "may"} be able to alter and drop it`,
      why: owns ? `${input} changed` : `the preview does not show ${input}`,
    },
  ];
}
