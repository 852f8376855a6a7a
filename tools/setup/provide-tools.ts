import type { Tier } from "../../test/tiers";
import { provideTool, type ToolName } from "../toolchain/toolchain";
import { step } from "./progress.mjs";

/**
 * Installs the tools up front, so that no later step waits for a build.
 *
 * @throws ToolUnavailableError for the first tool that cannot be installed.
 */
export async function provideTools(names: readonly ToolName[]): Promise<void> {
  for (const name of names) {
    await step("tools", async ({ note, detail }) => {
      detail(name);
      const tool = await provideTool(name, { report: note });
      detail(`${name} ${tool.version} (${tool.source})`);
    });
  }
}

/** The tools that a test tier needs in this environment. Only `test:full` needs tools that have no release. */
export function toolsOfTests(environment: Readonly<NodeJS.ProcessEnv>, tier: Tier): readonly ToolName[] {
  if (tier === "test:unit") return [];
  if (tier === "test") return toolsOfDemo(environment);
  return [
    ...toolsOfDemo(environment),
    "pulumi-language-yaml",
    "actionlint",
    "cosi-recorder",
    "cosi-recorder-v0.1",
  ];
}

/**
 * The tools that the demo needs in this environment. A cluster or store that the user supplies (see tools/local)
 * needs none.
 */
export function toolsOfDemo(environment: Readonly<NodeJS.ProcessEnv>): readonly ToolName[] {
  const clusterGiven = isSet(environment["PULUMI_COSI_TEST_KUBECONFIG"]);
  const storeGiven = isSet(environment["PULUMI_COSI_TEST_S3_ENDPOINT"]);
  return [
    ...toolsOfBench(environment),
    ...(clusterGiven ? [] : (["kube-controller-manager"] as const)),
    ...(storeGiven ? [] : (["weed"] as const)),
  ];
}

/** The tools that the benchmark needs. It uses neither a store nor the garbage collector. */
export function toolsOfBench(environment: Readonly<NodeJS.ProcessEnv>): readonly ToolName[] {
  const clusterGiven = isSet(environment["PULUMI_COSI_TEST_KUBECONFIG"]);
  return [
    "pulumi",
    "pulumi-language-nodejs",
    "pulumi-resource-kubernetes",
    ...(clusterGiven ? [] : (["etcd", "kube-apiserver"] as const)),
  ];
}

function isSet(value: string | undefined): boolean {
  return value !== undefined && value !== "";
}
