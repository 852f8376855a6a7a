import type { RpcName, RpcStage } from "../../faults/rpc-proxy";

/** A proxy event: an RPC or an API server request. */
export interface ProxyEvent {
  /** `rpc create`, or method and path. */
  readonly what: string;
  /** Before the request is delivered, or after it takes effect but before the response. */
  readonly stage: RpcStage;
}

/** Selects the first matching event, or an event by zero-based index. */
export type Moment = (
  | { readonly rpc: RpcName; readonly stage: RpcStage }
  | { readonly request: RegExp; readonly stage: RpcStage }
  | { readonly passage: number }
) & {
  /** An offset from the selected event. @default 0 */
  readonly later?: number;
  /** If set, events are ignored until this RPC has taken effect. */
  readonly since?: RpcName;
};

/**
 * The kill targets: all of the command's processes; only the CLI, the host or the driver; the driver with a
 * quick restart; or the command through Ctrl-C.
 */
export const killTargets = [
  "all",
  "cli",
  "host",
  "driver",
  "driver for a moment",
  "interrupt",
  "interrupt twice",
] as const;
export type KillTarget = (typeof killTargets)[number];

/** Must exceed the restart of a driver, which takes over 10 s on a busy machine. A dead driver costs this long. */
export const retryBudgetSeconds = 40;

/** A kill point: the command, the moment and the target. */
export interface Point {
  /** Name of the command. */
  readonly command: string;
  readonly moment: Moment;
  readonly victim: KillTarget;
}

/** A kill point with a description. */
export type NamedPoint = readonly [what: string, point: Point];

/** Builds the named kill points of one command. */
export function pointsOf(
  command: string,
  points: readonly (readonly [string, Moment, KillTarget])[],
): NamedPoint[] {
  return points.map(([what, moment, victim]) => [`${command}: ${what}`, { command, moment, victim }]);
}

/** Whether the latest event is the selected one. */
export function isMoment(moment: Moment, events: readonly ProxyEvent[]): boolean {
  const { since } = moment;
  const begin =
    since === undefined
      ? 0
      : events.findIndex((passage) => isOfKind({ rpc: since, stage: "after" }, passage));
  if (begin < 0) return false;
  const first =
    "passage" in moment
      ? moment.passage
      : events.findIndex((passage, index) => index >= begin && isOfKind(moment, passage));
  return first >= 0 && first + (moment.later ?? 0) === events.length - 1;
}

function isOfKind(
  moment: Exclude<Moment, { readonly passage: number }>,
  { what, stage }: ProxyEvent,
): boolean {
  if (moment.stage !== stage) return false;
  return "rpc" in moment ? what === `rpc ${moment.rpc}` : moment.request.test(what);
}

/** Formats an indexed kill point, such as `destroy/17/host`. */
export function pointText(command: string, passage: number, victim: KillTarget): string {
  return [command, passage, victim].join("/");
}

/** @throws Error unless the text has the format of {@link pointText}. */
export function parsePoint(text: string): Point {
  const [command = "", passage = "", name = "", ...rest] = text.split("/");
  const victim = killTargets.find((each) => each === name);
  if (command === "" || !/^\d+$/.test(passage) || victim === undefined || rest.length > 0) {
    throw new Error(
      `${JSON.stringify(text)} is no point: give command/number/victim, with one of the victims ${killTargets.join(", ")}`,
    );
  }
  return { command, moment: { passage: Number(passage) }, victim };
}
