import * as readline from "node:readline";
import type { Readable } from "node:stream";
import type { SupervisorEvent } from "./supervisor";

/**
 * Reads a supervisor's events. Errors go to `fail`, because an uncaught one would crash the provider host and its
 * unrelated calls.
 */
export function readEvents(
  input: Readable,
  handle: (event: SupervisorEvent) => void,
  fail: (error: unknown) => void,
): void {
  const lines = readline.createInterface({ input });
  // Both emit the stream's errors.
  input.on("error", fail);
  lines.on("error", fail);
  lines.on("line", (line) => {
    const event = readEvent(line);
    if (event === undefined) return;
    try {
      handle(event);
    } catch (error) {
      fail(error);
    }
  });
}

/** Returns `undefined` for the partial line of a supervisor that was killed. */
function readEvent(line: string): SupervisorEvent | undefined {
  try {
    return (JSON.parse(line) ?? undefined) as SupervisorEvent | undefined;
  } catch {
    return undefined;
  }
}
