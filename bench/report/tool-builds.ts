import { provideTool } from "../../tools/toolchain/toolchain";

const BUILDS = { quick: "compiled without inlining", optimized: "compiled with Go's defaults" } as const;

/** Names the builds of the CLI and the Kubernetes plugin, whose compiler flags affect the results. */
export async function toolBuilds(): Promise<string> {
  const builds = await Promise.all([provideTool("pulumi"), provideTool("pulumi-resource-kubernetes")]);
  const names = builds.map(
    ({ name, version, profile }) =>
      `${name} ${version} (${profile === undefined ? "prebuilt" : BUILDS[profile]})`,
  );
  const advice = builds.some(({ profile }) => profile === "quick")
    ? " Set PULUMI_COSI_TOOLS_OPTIMIZE=1 to measure optimized builds."
    : "";
  return `Tools: ${names.join(", ")}.${advice}`;
}
