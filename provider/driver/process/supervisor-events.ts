import * as readline from "node:readline";
import type { Readable } from "node:stream";
import type { SupervisorEvent } from "./supervisor";
import { tryParseJson } from "../../util/values";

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
    // A supervisor that was killed can leave a partial line.
    const event = (tryParseJson(line) ?? undefined) as SupervisorEvent | undefined;
    if (event === undefined) return;
    try {
      handle(event);
    } catch (error) {
      fail(error);
    }
  });
}
