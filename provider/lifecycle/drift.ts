import type { RunContext } from "../run/context";
import type { DriftReport } from "./model";

/**
 * Tells the user what a refresh saw that the next `up` cannot restore.
 *
 * @returns What it can restore, for the state; `null` if nothing was changed.
 */
export function driftOf(ctx: RunContext, seen: DriftReport | undefined): string[] | null {
  for (const { kind, name, text } of seen?.notes ?? []) ctx.log.warn(kind, name, text);
  return seen === undefined || seen.drift.length === 0 ? null : seen.drift;
}
