import { noOwner } from "../../provider/contracts/metadata";
import { sameValue } from "../../provider/util/values";
import { policyOf } from "./data";
import { mayBeDeleted, plannedOutcome } from "./deletion";
import type { Finding } from "./finding";
import type { PlannedStep } from "./preview";
import { dataId, isData, nounOf, subjectOf } from "./resources";
import { knownProperties, readable } from "./values";

/** Reports the existing buckets and databases that the stack takes ownership of, because it can then delete them. */
export function transferFindings(steps: readonly PlannedStep[]): Finding[] {
  return steps.filter(isData).flatMap((step): Finding[] => {
    const { op, before, after } = step;
    const from = after?.inputs["takeOwnershipFrom"] ?? undefined;
    if (after === undefined || from === undefined || !["create", "update", "replace"].includes(op)) return [];
    if (op === "update" && before && sameValue(knownProperties(before)["takeOwnershipFrom"], from)) return [];
    const object = dataId({ before: { ...after, outputs: {} }, name: step.name });
    const previous = from === noOwner ? "" : ` from owner ${readable(from) ?? "(not shown)"}`;
    const outcome = plannedOutcome(after);
    const deletion = mayBeDeleted(outcome)
      ? `, and ${outcome === "deleted" ? "will" : "may"} delete it with its resource`
      : "";
    return [
      {
        category: "protection-lowered",
        ...subjectOf(step, after),
        object,
        ...policyOf(outcome),
        what: `this stack takes ownership of ${nounOf(step)} ${object}${previous}${deletion}`,
        why: "takeOwnershipFrom is set",
      },
    ];
  });
}
