import { parseArgs } from "node:util";
import type { ScenarioName } from "./measure/scenario";

const allScenarios: readonly ScenarioName[] = ["plain", "checkpoints", "large", "single", "yaml"];

export interface BenchArguments {
  /** Number of buckets in the comparison. */
  readonly n: number;
  /** Number of buckets in the memory measurement. */
  readonly large: number;
  readonly repeats: number;
  /** File for the raw measurements. */
  readonly results: string;
  readonly profile: boolean;
  readonly withoutClaims: boolean;
  readonly scenarios: readonly ScenarioName[];
}

export const usage = `usage: npm run bench -- [options]
  --n N            buckets in the comparison (default: 100)
  --large N        buckets in the memory measurement (default: 1000)
  --repeats R      runs per figure; the table has the medians (default: 1)
  --results FILE   file for the raw measurements (default: .setup/bench.json)
  --only LIST      scenarios, separated by commas (default: ${allScenarios.join(",")})
  --without-claims skip the program of claims, which takes most of the time
  --yaml           the same as --only yaml
  --profile        profile one up of N AppBuckets by process and package instead`;

/** @throws Error for an unknown option or an invalid value. */
export function benchArguments(args: readonly string[]): BenchArguments {
  const { values } = parseArgs({
    args: [...args],
    options: {
      n: { type: "string", default: "100" },
      large: { type: "string", default: "1000" },
      repeats: { type: "string", default: "1" },
      results: { type: "string", default: ".setup/bench.json" },
      only: { type: "string", default: allScenarios.join(",") },
      "without-claims": { type: "boolean", default: false },
      yaml: { type: "boolean", default: false },
      profile: { type: "boolean", default: false },
    },
  });
  const count = (name: "n" | "large" | "repeats"): number => {
    if (!/^[1-9]\d{0,5}$/.test(values[name]))
      throw new Error(`--${name} ${values[name]}: use a positive integer`);
    return Number(values[name]);
  };
  const scenarios = (values.yaml ? ["yaml"] : values.only.split(",")).map((name) => {
    const known = allScenarios.find((each) => each === name);
    if (known === undefined) throw new Error(`--only ${name}: use any of ${allScenarios.join(", ")}`);
    return known;
  });
  return {
    ...values,
    scenarios,
    withoutClaims: values["without-claims"],
    n: count("n"),
    large: count("large"),
    repeats: count("repeats"),
  };
}
