import { readFileSync, readdirSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";

/** Identifies the processes that one mocha process started. Pulumi's test environment drops names with `PULUMI_`. */
export const runVariable = "COSI_TEST_RUN";

/** Add this to the environment of a server that does not inherit the test's. */
export const runMarker = { [runVariable]: process.env[runVariable] };

/**
 * Kills the processes that inherited a value of {@link runVariable} and do not exit by themselves. Finds none without
 * /proc.
 *
 * @returns their command lines.
 */
export async function stopLeakedProcesses(run: string, graceMs = 10_000): Promise<string[]> {
  const deadline = Date.now() + graceMs;
  let running = processesOf(run);
  while (running.length > 0 && Date.now() < deadline) {
    await sleep(200);
    running = processesOf(run);
  }
  return running.flatMap((pid) =>
    unlessGone(() => {
      const command = readFileSync(`/proc/${pid}/cmdline`, "utf8").replaceAll("\0", " ").trim();
      process.kill(Number(pid), "SIGKILL");
      return [command];
    }),
  );
}

function processesOf(run: string): string[] {
  const environmentOf = (pid: string) => readFileSync(`/proc/${pid}/environ`, "utf8").split("\0");
  return unlessGone(() => readdirSync("/proc")).filter(
    (pid) => /^\d+$/.test(pid) && unlessGone(() => environmentOf(pid)).includes(`${runVariable}=${run}`),
  );
}

/** A process can exit at any time, or belong to another user. */
function unlessGone(read: () => string[]): string[] {
  try {
    return read();
  } catch {
    return [];
  }
}
