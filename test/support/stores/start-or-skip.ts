import { startLocalStore, type StoreName } from "../../../tools/local/store";
import type { LocalStore } from "../../../tools/local/store-access";
import { ToolUnavailableError } from "../../../tools/toolchain/toolchain";

/** Starts a store. If the platform cannot provide it, skips the tests and prints why, or fails when `CI=true`. */
export async function startStoreOrSkip(context: Mocha.Context, name: StoreName): Promise<LocalStore> {
  try {
    return await startLocalStore(name);
  } catch (error) {
    if (!(error instanceof ToolUnavailableError) || process.env["CI"] === "true") throw error;
    process.stderr.write(`Skipping the tests on ${name}: ${error.message}\n`);
    return context.skip();
  }
}
