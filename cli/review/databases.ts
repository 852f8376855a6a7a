import type { Effect, Finding } from "./finding";
import { findPreviousOwners } from "./ownership";
import type { PlannedState, PlannedStep } from "./preview";
import { dataId, dataKindOf, isData, nounOf, reasonOf, subjectOf } from "./resources";
import { hiddenOrValue, isHidden, knownProperties, readable } from "./values";

/** Reports an application that moves to another database, and a database whose tables lose their protection. */
export function databaseFindings(steps: readonly PlannedStep[]): Finding[] {
  const previousOwners = findPreviousOwners(steps);
  return steps
    .filter((step) => isData(step) && dataKindOf(step) === "deployment")
    .flatMap((step) => {
      const { op, after } = step;
      const [owner] = previousOwners(step);
      const isMoved = op === "replace" && owner !== step;
      const before = isMoved ? step.before : owner?.before;
      if (op === "same" || before === undefined || after === undefined) return [];
      const object = dataId({ before, name: step.name });
      const effects = isMoved
        ? move(step, object)
        : lostProtection(`${nounOf(step)} ${object}`, before, after);
      const common = { ...subjectOf(step, before), object };
      return effects.map((effect) => ({ ...common, ...effect }));
    });
}

/** Whether a deletion also drops the tables, or `undefined` if the preview hides that. */
export function dropsTables(properties: PlannedState["inputs"]): boolean | undefined {
  const value = properties["dropOnDelete"] ?? hiddenOrValue(properties, "parameters.onDelete");
  return isHidden(value) ? undefined : value === true || value === "drop";
}

function move(step: PlannedStep, id: string): Effect[] {
  const isAdoptedAgain = step.after?.inputs["existingDeploymentId"] === id;
  if (nounOf(step) !== "database" || isAdoptedAgain || step.before?.outputs["deploymentId"] === null)
    return [];
  const what = `workloads move from database ${id} to another one, and its data is not copied`;
  return [{ category: "workload-disrupted", what, why: reasonOf(step) }];
}

/** Reports tables that a deletion newly drops. @param subject Such as `database orders`. */
export function lostProtection(subject: string, before: PlannedState, { inputs }: PlannedState): Effect[] {
  const stored = knownProperties(before);
  // After a failed update, the state has the new value, and the record may have either.
  const isApplied = ![stored["__pendingParameters"]].flat().includes("onDelete");
  const drops = dropsTables(inputs);
  const isAdopted = readable(inputs["existingDeploymentId"]) !== undefined;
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
