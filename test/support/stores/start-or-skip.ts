import { startLocalStore, type StoreName } from "../../../tools/local/store";
import type { LocalStore } from "../../../tools/local/store-access";
import { ToolUnavailableError } from "../../../tools/toolchain/toolchain";

export function startStoreOrSkip(context: Mocha.Context, name: StoreName): Promise<LocalStore> {
  return skipIfUnavailable(context, name, startLocalStore(name));
}

/** If the machine cannot provide a tool, skips the tests and reports the tool to the runner. Fails when `CI=true`. */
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
    process.send?.({ missing: error.tool, file: context.runnable().file });
    return context.skip();
  }
}
