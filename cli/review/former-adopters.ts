// Predicts provider/resources/bucket/removing/former-adopters.ts.
import { readList, readRecord } from "../../provider/util/values";
import { storedOutcome } from "./deletion";
import { existingId } from "./ownership";
import type { PlannedState, PlannedStep } from "./preview";
import { dataId, dataKindOf, isData } from "./resources";
import { isHidden, knownProperties } from "./values";

/** A resource that is in the state and stays in the program. */
type Remaining = PlannedStep & { readonly before: PlannedState; readonly after: PlannedState };

/** Finds the removed owners whose data is retained, because a resource that had adopted it moves to other data. */
export function findLeftByAdopters(
  steps: readonly PlannedStep[],
): (owner: PlannedStep, before: PlannedState) => boolean {
  const adoptions = Map.groupBy(
    steps.filter(isData).filter(remains).flatMap(formerAdoptions),
    ({ id }) => id,
  );
  return (owner, { links, created }) => {
    const { op, deletesAtOnce, isLeftOver, urn } = owner;
    if (op !== "delete" || deletesAtOnce || isLeftOver) return false;
    const found = adoptions.get(dataId(owner));
    return (
      found?.some(
        ({ adopter, owners }) =>
          dataKindOf(adopter) === dataKindOf(owner) &&
          // Provider processes do not share what they have learned.
          adopter.after.links.provider === links.provider &&
          (owners === undefined || readList(owners).includes(created ?? urn)),
      ) === true
    );
  };
}

function remains(step: PlannedStep): step is Remaining {
  return step.before !== undefined && step.after !== undefined && step.op !== "refresh";
}

/** The data that the resource leaves in this update, or has left in one that failed. */
function formerAdoptions(adopter: Remaining): { adopter: Remaining; id: unknown; owners?: unknown }[] {
  const { op, before, after } = adopter;
  const earlier = readList(knownProperties(before)["__formerAdoptions"])
    .map(readRecord)
    .map(({ id, owners }) => ({ adopter, id, owners }));
  const [id, next] = [dataId(adopter), existingId(after)];
  // A hidden ID may turn out to be the same.
  const leaves = op === "replace" && storedOutcome(before) === "adopted" && next !== id && !isHidden(next);
  return leaves ? [...earlier, { adopter, id }] : earlier;
}
