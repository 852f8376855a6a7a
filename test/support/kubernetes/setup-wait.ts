import * as classWait from "../../../provider/kubernetes/class-wait";
import { built } from "../sequences/memory/built";

/**
 * Runs a task whose providers do not wait for a missing class or namespace. They must run in the test's process, from
 * the sources or in the simulated engine.
 */
export async function withoutSetupWait<T>(task: () => Promise<T>): Promise<T> {
  const modules = [classWait, built("provider/kubernetes/class-wait") as typeof classWait];
  const { ms } = classWait.setupWait;
  for (const { setupWait } of modules) setupWait.ms = 0;
  try {
    return await task();
  } finally {
    for (const { setupWait } of modules) setupWait.ms = ms;
  }
}
