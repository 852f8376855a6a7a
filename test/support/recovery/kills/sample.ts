import { sampleOf } from "../../faults/sample";
import type { Moment, NamedPoint } from "./point";
import type { Subject } from "./subject";

/**
 * Kill points that together have each command, each kill target, the lost reply of each RPC, a request to the API
 * server, and each requirement id.
 *
 * @param idsOf Returns the requirement ids that a point's description lacks.
 */
export function sampleOfKills(
  { name }: Subject,
  points: readonly NamedPoint[],
  idsOf: (what: string) => string = () => "",
): readonly NamedPoint[] {
  return sampleOf(name, points, ([what, { command, victim, moment }]) => [
    command,
    victim,
    ...("request" in moment ? ["request"] : lostReplyAt(moment)),
    ...(`${what}${idsOf(what)}`.match(/\[.+?\]/g) ?? []),
  ]);
}

/**
 * Kill points that together lose the reply of each RPC in a create, a rotation and a destroy. They are enough for a
 * further model, because the effect of a kill target does not depend on the model.
 */
export function sampleOfLostReplies({ name }: Subject, points: readonly NamedPoint[]): readonly NamedPoint[] {
  return sampleOf(name, points, ([, { command, victim, moment }]) =>
    victim === "all" && ["up", "rotate", "destroy"].includes(command) ? lostReplyAt(moment) : [],
  );
}

function lostReplyAt(moment: Moment): string[] {
  return "rpc" in moment && moment.stage === "after" && moment.later === undefined ? [moment.rpc] : [];
}
