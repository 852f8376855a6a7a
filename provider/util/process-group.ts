import * as fs from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";

/** Time between SIGTERM and SIGKILL. */
export const terminationGraceMs = 5_000;
/** Bounds the wait after SIGKILL, because zombies stay in the process table. */
const killGraceMilliseconds = 500;
const pollIntervalMs = 50;

/** A driver's process group and socket directory. */
export interface DriverGroup {
  /** The driver leads the group, so this is also the group id. */
  readonly pid: number;
  readonly folder: string;
}

/** Signal 0 only tests for existence. @returns False if the group no longer exists. */
export function signalGroup(pid: number | undefined, signal: NodeJS.Signals | 0): boolean {
  if (pid === undefined) return false;
  try {
    return process.kill(-pid, signal);
  } catch {
    return false;
  }
}

/**
 * Stops a driver whose supervisor was killed, and removes its socket directory. If this process exits during the
 * grace period, the driver is killed at once. If this process and the supervisor are killed together, the driver
 * is orphaned.
 */
export async function terminateGroup({ pid, folder }: DriverGroup): Promise<void> {
  const finish = (): void => {
    signalGroup(pid, "SIGKILL");
    removeFolder(folder);
  };
  process.once("exit", finish);
  signalGroup(pid, "SIGTERM");
  await waitForExit(pid, terminationGraceMs);
  if (signalGroup(pid, "SIGKILL")) await waitForExit(pid, killGraceMilliseconds);
  process.off("exit", finish);
  finish();
}

/** Never throws, because it runs in exit handlers. */
export function removeFolder(folder: string): void {
  try {
    fs.rmSync(folder, { recursive: true, force: true });
  } catch {
    // It contains only the socket.
  }
}

async function waitForExit(pid: number, milliseconds: number): Promise<void> {
  const end = Date.now() + milliseconds;
  while (signalGroup(pid, 0) && Date.now() < end) await sleep(pollIntervalMs);
}
