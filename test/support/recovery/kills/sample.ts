import { sampleOf } from "../../faults/sample";
import type { Moment, NamedPoint } from "./point";
import type { Subject } from "./subject";

/**
 * Kill points that together have each command, each kill target, both sides of each RPC, each method of the API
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
    stepOf(moment),
    ...(`${what}${idsOf(what)}`.match(/\[.+?\]/g) ?? []),
  ]);
}

function stepOf(moment: Moment): string {
  if ("rpc" in moment) return `${moment.stage} ${moment.rpc}`;
  return "request" in moment ? moment.request.source.replace(/ .*/, "") : `event ${moment.passage}`;
}
