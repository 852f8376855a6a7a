import type { RunContext } from "../run/context";
import type { DriftReport } from "./model";

/** Logs the report's warnings and returns its drift for the state, or `null` if there is none. */
export function driftOf(ctx: RunContext, seen: DriftReport | undefined): string[] | null {
  for (const { kind, name, text } of seen?.notes ?? []) ctx.log.warn(kind, name, text);
  return seen === undefined || seen.drift.length === 0 ? null : seen.drift;
}
