// Predicts provider/resources/bucket/removing/former-adopters.ts.
import { readList, readRecord } from "../../provider/util/values";
import { storedOutcome } from "./deletion";
import { existingId } from "./ownership";
import type { PlannedStep } from "./preview";
import { dataId, dataKindOf, isData } from "./resources";
import { isHidden, knownProperties } from "./values";

/** Finds the removed owners whose data is retained, because a resource that had adopted it moves to other data. */
export function findLeftByAdopters(steps: readonly PlannedStep[]): (owner: PlannedStep) => boolean {
  const adoptions = Map.groupBy(steps.filter(isData).flatMap(formerAdoptions), ({ id }) => id);
  return (owner) => {
    const { op, before, deletesAtOnce, isLeftOver, urn } = owner;
    if (op !== "delete" || before === undefined || deletesAtOnce || isLeftOver) return false;
    return (adoptions.get(dataId(owner)) ?? []).some(
      ({ adopter, owners }) =>
        dataKindOf(adopter) === dataKindOf(owner) &&
        // Provider processes do not share what they have learned.
        adopter.after?.links.provider === before.links.provider &&
        (owners === undefined || readList(owners).includes(before.created ?? urn)),
    );
  };
}

/** The data that the resource leaves in this update, or has left in one that failed. */
function formerAdoptions(adopter: PlannedStep): { adopter: PlannedStep; id: unknown; owners?: unknown }[] {
  const { op, before, after } = adopter;
  if (before === undefined || after === undefined || op === "refresh") return [];
  const earlier = readList(knownProperties(before)["__formerAdoptions"]).map(readRecord);
  const [id, next] = [dataId(adopter), existingId(after)];
  // A hidden ID may turn out to be the same.
  const leaves = op === "replace" && storedOutcome(before) === "adopted" && next !== id && !isHidden(next);
  return [
    ...earlier.map(({ id: left, owners }) => ({ adopter, id: left, owners })),
    ...(leaves ? [{ adopter, id }] : []),
  ];
}
