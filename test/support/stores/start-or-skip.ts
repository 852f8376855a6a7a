import { startLocalStore, type StoreName } from "../../../tools/local/store";
import type { LocalStore } from "../../../tools/local/store-access";
import { ToolUnavailableError, type MissingTool } from "../../../tools/toolchain/provide-tool";

export function startStoreOrSkip(context: Mocha.Context, name: StoreName): Promise<LocalStore> {
  return skipIfUnavailable(context, name, startLocalStore(name));
}

/** If the machine cannot provide a tool, skips the tests and prints why, or fails when `CI=true`. */
export async function skipIfUnavailable<T>(
  context: Mocha.Context,
  name: string,
  setup: Promise<T>,
): Promise<T> {
  try {
    return await setup;
  } catch (error) {
    if (!(error instanceof ToolUnavailableError) || process.env["CI"] === "true") throw error;
    process.stderr.write(`Skipping the tests on ${name}: ${error.message}\n`);
    return skipWithout(context, error.tool);
  }
}

/** Skips the tests, and reports the tool for the runner's last lines. */
export function skipWithout(context: Mocha.Context, tool: MissingTool): never {
  process.send?.({ missing: tool, file: context.runnable().file });
  return context.skip();
}
