// The moves that the stack's configuration `cosi:leaveData` accepts, so that the user does not confirm them twice.
import type { LeaveData } from "../../provider/util/leave-data";
import { readRecord } from "../../provider/util/values";
import type { Finding } from "./finding";
import type { PlannedStep } from "./preview";
import { dataId, declaredUrn, isData, nameOfUrn } from "./resources";

/** Omits the findings about data that is left for its configured successor. A finding about a deletion always stays. */
export function withoutConfiguredMoves(
  findings: readonly Finding[],
  steps: readonly PlannedStep[],
  leaveData: LeaveData,
): Finding[] {
  const data = steps.filter(isData);
  const declared = new Set(data.flatMap(successorNames));
  const moves = data.filter((step) => {
    const { op, before } = step;
    const successors = op === "replace" ? new Set(successorNames(step)) : declared;
    const names = [dataId(step), before?.outputs["name"], before?.outputs["bucketName"]];
    return before !== undefined && leaveData.successorsOf(names).some((name) => successors.has(name));
  });
  const left = new Set(moves.map(dataId));
  const released = new Set(
    moves.filter(({ op }) => op === "delete" || op === "replace").map(({ urn }) => urn),
  );
  return findings.filter(({ category, leavesData, object, urn }) =>
    leavesData === true ? !left.has(object) : category !== "orphaned-data" || !released.has(urn),
  );
}

/** The names of a resource of the program, and of the data that it requests. */
function successorNames(step: PlannedStep): unknown[] {
  if (step.after === undefined) return [];
  const { name, spec } = step.after.inputs;
  const firstName = step.before?.inputs["logicalName"];
  return [nameOfUrn(declaredUrn(step)), firstName, name, readRecord(spec)["bucketName"]];
}
