import { parseArgs } from "node:util";
import type { Variant } from "./measure/size";

export interface BenchArguments {
  /** Numbers of claims. */
  readonly sizes: readonly number[];
  readonly variants: (n: number) => Variant[];
  readonly repeats: (n: number) => number;
  readonly upOnly: boolean;
  /** File for the raw measurements. */
  readonly results: string;
  readonly profile: boolean;
}

export const usage = `usage: npm run bench -- [options]
  --n N              number of claims; may be repeated (default: 10, 100, 500, 1000)
  --checkpoints C    with, without or both (default: both up to 100 claims, else without)
  --ts-node          also run both programs under ts-node
  --faults           also run with every tenth RPC failing once
  --up-only          skip preview, refresh and destroy
  --repeats R        runs per row (default: 3 up to 10 claims, else 1)
  --results FILE     file for the raw measurements (default: .setup/bench.json)
  --profile          profile one up by process and package instead`;

/** @throws Error for an unknown option or an invalid value. */
export function benchArguments(args: readonly string[]): BenchArguments {
  const { values } = parseArgs({
    args: [...args],
    options: {
      n: { type: "string", multiple: true, default: ["10", "100", "500", "1000"] },
      checkpoints: { type: "string" },
      "ts-node": { type: "boolean", default: false },
      faults: { type: "boolean", default: false },
      "up-only": { type: "boolean", default: false },
      repeats: { type: "string" },
      results: { type: "string", default: ".setup/bench.json" },
      profile: { type: "boolean", default: false },
    },
  });
  if (values.checkpoints !== undefined && !["with", "without", "both"].includes(values.checkpoints)) {
    throw new Error(`--checkpoints ${values.checkpoints}: use with, without or both`);
  }
  const repeats = values.repeats === undefined ? undefined : count("repeats", values.repeats);
  return {
    sizes: values.n.map((text) => count("n", text)),
    variants: (n) => {
      // The cost of checkpoints is quadratic.
      const checkpoints = values.checkpoints ?? (n <= 100 ? "both" : "without");
      const variants: Variant[] = [];
      if (checkpoints !== "with") variants.push("precompiled");
      if (checkpoints !== "without") variants.push("checkpoints");
      if (values["ts-node"]) variants.push("ts-node");
      if (values.faults) variants.push("faults");
      return variants;
    },
    repeats: (n) => repeats ?? (n <= 10 ? 3 : 1),
    upOnly: values["up-only"],
    results: values.results,
    profile: values.profile,
  };
}

function count(name: string, text: string): number {
  if (!/^[1-9]\d{0,5}$/.test(text)) throw new Error(`--${name} ${text}: use a positive integer`);
  return Number(text);
}
