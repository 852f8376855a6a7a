import { AsyncLocalStorage } from "node:async_hooks";

const running = new AsyncLocalStorage<string[]>();

/** Runs a call, and appends the warnings that it reports. */
export function collectWarnings<T>(warnings: string[], call: () => T): T {
  return running.run(warnings, call);
}

/** Reports limits of the store for a call whose response has no field for them. They are logged and sent as trailers. */
export function warnCaller(...warnings: readonly string[]): void {
  running.getStore()?.push(...warnings);
}
