import { execFile } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { promisify } from "node:util";
import { provideGoPackages, providePythonPackages } from "../../../../tools/languages/provide-packages";
import type { Stack } from "../../../../tools/local/stack";
import { provideTool } from "../../../../tools/toolchain/toolchain";

export type Language = "yaml" | "python" | "go";

const run = promisify(execFile);
const sdkFolder = "./sdks/cosi";
/** Receives the Python SDK, because all stacks share the virtual environment. */
const pythonPackages = "./packages";

/** The variables with which Pulumi finds a language's host, and the host finds the language's packages. */
export async function languageVariables(language: Language): Promise<Record<string, string>> {
  const host = await provideTool(`pulumi-language-${language}`);
  const own = await runtimeVariables(language);
  return { ...own, PATH: [path.dirname(host.path), own["PATH"] ?? process.env["PATH"]].join(path.delimiter) };
}

async function runtimeVariables(language: Language): Promise<Record<string, string>> {
  if (language === "yaml") return {};
  if (language === "go") return provideGoPackages();
  // The host that the toolchain builds from source ignores `runtime.options`.
  const bin = path.join(await providePythonPackages(), "bin");
  return { PATH: [bin, process.env["PATH"]].join(path.delimiter), PYTHONPATH: pythonPackages };
}

/** Stands in for `pulumi package add` with the plugin's schema in a file: generates an SDK, and links it. */
export async function addSdk(stack: Stack, language: Language): Promise<void> {
  if (language === "yaml") return;
  const schema = await stack.succeed(["package", "get-schema", "./node_modules/.bin/pulumi-resource-cosi"]);
  const generator = await provideTool("sdk-generator");
  const generation = run(generator.path, [language, sdkFolder], { cwd: stack.folder });
  generation.child.stdin?.end(schema.slice(schema.indexOf("{")));
  await generation;
  if (language === "python") {
    fs.symlinkSync(await providePythonPackages(), path.join(stack.folder, "venv"));
    const offline = ["--no-index", "--no-deps", "--no-build-isolation"];
    await runIn(stack, "python", ["-m", "pip", "install", ...offline, "--target", pythonPackages, sdkFolder]);
    return;
  }
  const module = "example.com/pulumi-cosi/sdk/go";
  await runIn(stack, "go", ["mod", "edit", `-require=${module}@v0.0.0`, `-replace=${module}=${sdkFolder}`]);
}

/** Runs a program in a stack's folder and environment, and returns its standard output. */
export async function runIn(stack: Stack, program: string, args: readonly string[]): Promise<string> {
  const env = { ...stack.environment.env, ...stack.variables };
  return (await run(program, args, { cwd: stack.folder, env })).stdout;
}
