// A login of `existingDatabase` has the rights of a role that the preview cannot read, so any other role may be wider.
import { existingRoleParameter } from "../../provider/contracts/postgres-parameters";
import type { WiderMode } from "./mode";
import type { PlannedState, PlannedStep } from "./preview";
import { isAccess } from "./resources";
import { isUnknown, readable } from "./values";
import { readRecord } from "../../provider/util/values";

function roleOf(state: PlannedState | undefined): unknown {
  return readRecord(state?.inputs["parameters"])[existingRoleParameter];
}

/** True for an access that has an existing role, and therefore no mode, after the update. */
export function actsAsRole(step: PlannedStep): boolean {
  return isAccess(step) && roleOf(step.after) !== undefined;
}

/** A change always replaces the login, but the preview of an unknown role shows an update. */
export function otherRole({ op, before, after, replaceReasons }: PlannedStep): WiderMode[] {
  const [previous, next] = [readable(roleOf(before)), readable(roleOf(after))];
  const mayChange = replaceReasons.includes("parameters") || (op === "update" && isUnknown(roleOf(after)));
  if (!mayChange || (next !== undefined && previous === next)) return [];
  return [
    {
      what: `the login gets all rights of ${next === undefined ? "a role that the preview does not show" : `the role ${next}`}`,
      why: previous === undefined ? "its role changed" : `its role was ${previous}`,
    },
  ];
}
