import { parseArgs } from "node:util";

import type { StoreName } from "../local/store";
import { storeTools } from "../setup/required-tools";

export interface DemoOptions {
  /** Adds a Deployment and COSI claims, which need Pulumi's Kubernetes plugin. */
  readonly claims: boolean;
  /** Leaves everything running until Ctrl-C. */
  readonly keep: boolean;
  /** Shows a rotation under load instead. */
  readonly pods: boolean;
  /** Prints Pulumi's whole output. */
  readonly verbose: boolean;
  readonly store: StoreName | undefined;
}

const flag = { type: "boolean", default: false } as const;
const stores = Object.keys(storeTools) as StoreName[];

/** Parses the demo's arguments. If they are invalid, prints the usage and exits with 2. */
export function readDemoOptions(args: readonly string[]): DemoOptions {
  try {
    const { values } = parseArgs({
      args: [...args],
      options: { claims: flag, keep: flag, pods: flag, verbose: flag, store: { type: "string" } },
    });
    if (values.pods && (values.keep || values.claims))
      throw new Error("--pods cannot be combined with --keep or --claims.");
    const store = stores.find((name) => name === values.store);
    if (store !== values.store)
      throw new Error(`Unknown store "${values.store}". Use one of: ${stores.join(", ")}.`);
    return { ...values, store };
  } catch (error) {
    console.error(error instanceof Error ? error.message : error);
    console.error("Usage: npm run demo -- [--claims] [--keep] [--pods] [--verbose] [--store NAME]");
    return process.exit(2);
  }
}
