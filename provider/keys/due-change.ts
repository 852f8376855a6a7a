// Reports the changes that the clock causes. Pulumi rejects such a change if a saved plan lacks it, without naming the
// cause, and does not tell a provider whether the update has a plan.
import type { RunContext } from "../run/context";
import { timestamp } from "./key-times";

/**
 * @param change The start of a sentence, such as `The rotation`.
 * @param dueAt In milliseconds since the epoch.
 */
export function describeDueChange(change: string, dueAt: number): string {
  return (
    `${change} became due at ${timestamp(dueAt) ?? ""}. A plan that was saved before that time may lack this change. ` +
    "If the update fails with such a plan, save a new plan."
  );
}

/** Reports nothing before `dueAt`. */
export function announceDueChange(ctx: RunContext, access: string, change: string, dueAt: number): void {
  if (dueAt <= Date.now()) ctx.log.info(describeDueChange(`${change} of access ${access}`, dueAt));
}
