import type { RunContext } from "../run/context";
import { timestamp } from "./key-times";

/**
 * Reports a change that the clock has caused. Pulumi rejects it if a saved plan lacks it, without naming the cause, and
 * does not tell a provider whether the update has a plan.
 *
 * @param change The start of a sentence, such as `The rotation`.
 * @param dueAt In milliseconds since the epoch. Nothing is reported before that time.
 */
export function announceDueChange(ctx: RunContext, access: string, change: string, dueAt: number): void {
  const isDue = dueAt <= Date.now();
  if (!isDue) return;
  ctx.log.info(
    `${change} of access ${access} became due at ${timestamp(dueAt) ?? ""}. A plan that was saved before that ` +
      "time may lack this change. If the update fails with such a plan, save a new plan.",
  );
}
