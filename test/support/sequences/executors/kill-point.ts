import { randomUUID } from "node:crypto";
import { existsSync } from "node:fs";
import * as path from "node:path";

/**
 * Runs a command until it finishes or reaches its kill point, where it hangs.
 *
 * @param after The number of changes after which the point is reached; `undefined` for no kill point.
 * @param run Starts the command with additional environment variables.
 */
export async function untilKillPoint<T>(
  folder: string,
  after: number | undefined,
  run: (variables: Record<string, string>, reached: Promise<"killed">) => Promise<T>,
): Promise<T> {
  if (after === undefined) return run({}, new Promise(() => undefined));
  const file = path.join(folder, `kill-${randomUUID()}`);
  let poll: NodeJS.Timeout | undefined;
  const reached = new Promise<"killed">((resolve) => {
    poll = setInterval(() => {
      if (existsSync(file)) resolve("killed");
    }, 10);
  });
  const variables = {
    PULUMI_COSI_INTERCEPTORS: path.join(__dirname, "kill-interceptor.cjs"),
    SEQUENCES_KILL_FILE: file,
    SEQUENCES_KILL_AFTER: String(after),
  };
  return run(variables, reached).finally(() => {
    clearInterval(poll);
  });
}
