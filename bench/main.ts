/** Compares AppBuckets with claims, with Pulumi's own cost and with YAML. docs/performance.md describes the method. */
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { version as sdkVersion } from "@pulumi/pulumi/version";
import { errorText } from "../provider/util/error-text";
import { benchArguments, usage, type BenchArguments } from "./arguments";
import { measureScenario, type Sample } from "./measure/scenario";
import { withServers } from "./parts/servers";
import { profileOf } from "./profile/profile";
import { singleTableOf, tableOf, yamlTableOf } from "./report/table";
import { toolBuilds } from "./report/tool-builds";

async function main({
  n,
  large,
  repeats,
  results,
  profile,
  scenarios,
  withoutClaims,
}: BenchArguments): Promise<void> {
  if (profile) {
    console.log(`\n${await withServers((parts) => profileOf(parts, n))}\n\n${await toolBuilds()}`);
    return;
  }
  fs.mkdirSync(path.dirname(results), { recursive: true });
  const samples: Sample[] = [];
  for (const scenario of scenarios) {
    const size = { plain: n, checkpoints: n, large, single: 1, yaml: n }[scenario];
    for (let run = 0; run < repeats; run++) {
      console.log(`${size} buckets, ${scenario}`);
      samples.push(
        ...(await withServers((parts) => measureScenario(parts, scenario, size, { withoutClaims }))),
      );
      fs.writeFileSync(results, JSON.stringify(samples));
    }
  }
  const machine = `${os.availableParallelism()} cores (${os.cpus()[0]?.model ?? os.arch()})`;
  const runs = repeats === 1 ? "Single runs" : `Medians of ${repeats} runs`;
  const tables = [
    ...(scenarios.every((name) => name === "yaml" || name === "single") ? [] : [tableOf(samples)]),
    ...(scenarios.includes("single") ? [singleTableOf(samples)] : []),
    ...(scenarios.includes("yaml") ? [yamlTableOf(samples)] : []),
  ];
  console.log(`Raw measurements: ${results}\n\n${tables.join("\n\n")}\n`);
  console.log(`${runs} on ${machine}, with Node.js ${process.versions.node} and Pulumi SDK ${sdkVersion}.`);
  console.log(await toolBuilds());
}

function given(): BenchArguments | undefined {
  try {
    return benchArguments(process.argv.slice(2));
  } catch (error) {
    console.error(`${errorText(error)}\n${usage}`);
    return undefined;
  }
}

const options = given();
void (async () => {
  try {
    if (options !== undefined) await main(options);
    process.exit(options === undefined ? 2 : 0);
  } catch (error) {
    console.error(errorText(error));
    process.exit(1);
  }
})();
