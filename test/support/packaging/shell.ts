import assert from "node:assert/strict";
import * as os from "node:os";
import * as path from "node:path";
import { provideConsumers } from "../../../tools/consumers/provide-consumers";
import { tools } from "../../../tools/toolchain/tools";
import { runProgram } from "./installed-package";
import { withoutNpmSettings } from "./package-manager";
import { reachableRegistry } from "./registry";

/** The version whose plugin the toolchain has. */
export const pinnedKubernetes = `@pulumi/kubernetes@${tools["pulumi-resource-kubernetes"].version}`;

/** A user's shell. */
export interface Shell {
  /** The folder of its npm and Node.js. */
  readonly bin: string;
  /** npm's settings. */
  readonly variables: Readonly<Record<string, string>>;
  /** Runs commands that must succeed, and returns their standard output. */
  run(commands: string, cwd: string): Promise<string>;
}

/** The repository's own node_modules/.bin would hide a command that is missing from the package. */
export function withoutProjectBins(PATH = ""): string {
  return PATH.split(path.delimiter)
    .filter((entry) => !entry.endsWith(".bin"))
    .join(path.delimiter);
}

/** A shell with npm 12, which blocks git dependencies and install scripts by default. */
export async function npm12Shell(): Promise<Shell> {
  const { npm12: bin } = await provideConsumers();
  const variables = {
    npm_config_registry: await reachableRegistry(os.tmpdir()),
    // Pulumi runs with another HOME.
    npm_config_cache: process.env["npm_config_cache"] ?? path.join(os.homedir(), ".npm"),
    npm_config_prefer_offline: "true",
    npm_config_audit: "false",
  };
  const run = async (commands: string, cwd: string): Promise<string> => {
    const PATH = [bin, withoutProjectBins(process.env["PATH"])].join(path.delimiter);
    const env = { ...withoutNpmSettings(process.env), ...variables, PATH };
    const { code, text, stdout } = await runProgram("sh", ["-ec", commands], { cwd, env });
    assert.equal(code, 0, `${commands}\n${text}`);
    return stdout;
  };
  assert.match(await run("npm --version", os.tmpdir()), /^12\./);
  return { bin, variables, run };
}
