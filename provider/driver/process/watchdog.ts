/**
 * Stops drivers when the parent process dies and stdin closes. Each input line is the id of a started process
 * group, or its negative once the group has exited. The argument is a folder to remove afterwards.
 */
import * as readline from "node:readline";
import { terminateGroup, removeFolder } from "../../util/process-group";

const [, , folder = ""] = process.argv;
const running = new Set<number>();

async function endAll(): Promise<void> {
  await Promise.all([...running].map((pid) => terminateGroup({ pid, folder })));
  removeFolder(folder);
}

// Survive signals that are sent to the parent's whole process tree.
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) process.on(signal, () => undefined);
readline
  .createInterface({ input: process.stdin })
  .on("line", (line) => {
    const pid = Number(line);
    if (pid > 0) running.add(pid);
    else running.delete(-pid);
  })
  .on("close", () => void endAll());
