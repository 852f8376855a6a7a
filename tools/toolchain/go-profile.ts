/** How a tool is compiled. `optimized` is Go's default, and `quick` takes less time to compile. */
export type GoProfile = "quick" | "optimized";

const GOFLAGS: Readonly<Record<GoProfile, string>> = {
  // No inlining and no debug information. The standard library keeps inlining, because programs spend most time there.
  quick: "-buildvcs=false '-gcflags=all=-l -dwarf=false' -gcflags=std=-dwarf=false",
  optimized: "-buildvcs=false",
};

/** The profile of new builds, which `PULUMI_COSI_TOOLS_OPTIMIZE` selects. */
export function goProfile(environment: Readonly<NodeJS.ProcessEnv>): GoProfile {
  return ["", "0", "false"].includes(environment["PULUMI_COSI_TOOLS_OPTIMIZE"] ?? "") ? "quick" : "optimized";
}

/** The variables that `go build` gets in addition to the user's. They affect its output. */
export function goBuildEnvironment(profile: GoProfile) {
  return { CGO_ENABLED: "0", GOFLAGS: GOFLAGS[profile], GOWORK: "off", GOOS: undefined, GOARCH: undefined };
}
