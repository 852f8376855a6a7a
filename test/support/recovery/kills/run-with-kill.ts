import { status } from "@grpc/grpc-js";
import type { Answer } from "../../fake-driver";
import type { Rejection } from "../../faults/api-proxy";
import type { Command } from "./commands";
import { registerGrantedSecrets } from "./granted-secrets";
import { KillableCommand } from "./killable-command";
import type { Lane } from "./lane";
import { isMoment, type Moment, type ProxyEvent, type KillTarget } from "./point";

/** The result of a command that was killed or only observed. */
export interface KilledRunResult {
  readonly code: number | null;
  readonly text: string;
  /** All proxy events, in order. */
  readonly events: readonly ProxyEvent[];
  /** The event at which the kill happened; `undefined` if the kill point was never reached. */
  readonly killedAt?: ProxyEvent;
}

/** Whether the message at the kill point is forwarded or dropped. */
type ProxyAction = "passes" | "lost";

const lostCall: Answer = { code: status.UNAVAILABLE, message: "the connection was lost" };
const lostRequest: Rejection = {
  code: 503,
  reason: "ServiceUnavailable",
  message: "the connection was lost",
};

/** Long enough for an interrupted command to act prematurely, if it is going to. */
const interruptedMs = 700;
const hostGoneMs = 300;

/**
 * Runs a command and kills the target at the selected event.
 *
 * @param kill If omitted, the command is only observed.
 */
export async function runWithKill(
  lane: Lane,
  { args, reads = false }: Command,
  kill?: { readonly moment: Moment; readonly victim: KillTarget },
): Promise<KilledRunResult> {
  const events: ProxyEvent[] = [];
  let killedAt: ProxyEvent | undefined;
  let struck: Promise<ProxyAction> | undefined;
  const command = new KillableCommand(lane.stack, args, lane.temporary);
  const pass = async (passage: ProxyEvent): Promise<ProxyAction> => {
    events.push(passage);
    if (kill === undefined || killedAt !== undefined) return "passes";
    if (!isMoment(kill.moment, events)) return "passes";
    killedAt = passage;
    struck = hit(lane, command, kill.victim);
    return struck;
  };
  lane.rpc.at = async ({ rpc, stage, reply }) => {
    // These secrets may never reach the state, so register them here.
    if (reply !== undefined) registerGrantedSecrets(lane.stack, lane.subject, rpc, reply);
    return (await pass({ what: `rpc ${rpc}`, stage })) === "lost" ? lostCall : undefined;
  };
  lane.api.at = async ({ method, path, stage }) =>
    // Unless all processes were killed, the sender may still be running. The proxy drops requests from killed
    // ones.
    (await pass({ what: `${method} ${path}`, stage })) === "lost" && kill?.victim === "all"
      ? lostRequest
      : undefined;
  lane.api.atRead = async (path) => {
    if (reads && [lane.subject.apiVersion, "secrets"].some((part) => `${path}/`.includes(`/${part}/`)))
      await pass({ what: `GET ${path}`, stage: "before" });
  };
  const { code, text } = await command.ended;
  await struck;
  await command.hostEnded();
  // Pulumi's plugins outlive a killed CLI.
  command.killAll();
  await lane.clearFaults();
  return { code, text, events, ...(killedAt === undefined ? {} : { killedAt }) };
}

async function hit(lane: Lane, command: KillableCommand, victim: KillTarget): Promise<ProxyAction> {
  switch (victim) {
    case "all":
      command.killAll();
      return "lost";
    case "host":
      command.kill("host");
      // Wait for its connections to close on this side too.
      await pause(hostGoneMs);
      return "lost";
    case "cli":
      command.kill("cli");
      return "passes";
    case "driver":
      await lane.killDriver();
      return "lost";
    case "driver for a moment":
      await lane.killDriver();
      await lane.startDriver();
      return "lost";
    case "interrupt":
      command.interrupt();
      break;
    case "interrupt twice":
      command.interrupt();
      await pause(interruptedMs);
      command.interrupt();
      break;
  }
  await pause(interruptedMs);
  return "passes";
}

function pause(milliseconds: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, milliseconds));
}
