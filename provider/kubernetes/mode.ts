import { CosiError, revert } from "../util/errors";
import { pathOf } from "./object";

/** Who calls the driver: Pulumi (`direct`), or the cluster's COSI controller or bucket operator (`controller`). */
export type Mode = "direct" | "controller";

/**
 * OS1-005. The first child of a claim is aliased to its counterpart in the other mode, so its `check` receives the
 * counterpart's inputs. Without this, Pulumi would delete the old children, and the bucket with them.
 */
export function rejectModeChange(olds: { mode?: Mode; namespace?: string; name?: string }, mode: Mode): void {
  const { mode: stored = "direct", namespace, name } = olds;
  if (name === undefined || stored === mode) return;
  throw new CosiError("ModeChanged", [
    `${pathOf({ namespace, name })} was created with mode "${stored}" and cannot change to "${mode}".`,
    revert("Revert mode."),
    "To migrate, retain the bucket, remove the claim, and bind a new claim to the existing bucket.",
  ]);
}
