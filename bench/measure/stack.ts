import * as fs from "node:fs";
import * as path from "node:path";
import ts from "typescript";
import { languageVariables } from "../../test/support/programs/languages/project";
import { Stack } from "../../tools/local/stack";
import { sourceOf, type ProgramName } from "../programs";
import { yamlProgram } from "../programs/yaml";
import type { Parts } from "./step";

/** The file backend writes the state once, at the end. */
export const withoutCheckpoints = { PULUMI_SKIP_CHECKPOINTS: "true" };

/** Creates a stack that uses the benchmark's cluster and driver. */
export function createStack(name: ProgramName, { kubeconfig, driver }: Parts): Promise<Stack> {
  return precompiledStack(sourceOf(name), {
    BENCH_PROGRAM: name,
    KUBECONFIG: kubeconfig,
    COSI_ENDPOINT: driver.endpoint,
  });
}

/** Creates a stack of `n` AppBuckets in YAML that uses the benchmark's cluster and driver. */
export async function createYamlStack(n: number, { kubeconfig, driver }: Parts): Promise<Stack> {
  const variables = {
    ...(await languageVariables("yaml")),
    KUBECONFIG: kubeconfig,
    COSI_ENDPOINT: driver.endpoint,
  };
  const stack = await Stack.create({ source: "" }, variables);
  fs.writeFileSync(path.join(stack.folder, "Pulumi.yaml"), yamlProgram(n));
  return stack;
}

/** The language host that the toolchain builds from source ignores `runtime.options` and always sets this variable. */
const withoutTsNode = "--import=data:text/javascript,process.env.PULUMI_NODEJS_TYPESCRIPT=false";

const rejectTsNode = `if (process[Symbol.for("ts-node.register.instance")]) {
  throw new Error("The precompiled program runs under ts-node, so its measurements would be wrong.");
}`;

/** Creates a stack that runs a TypeScript program as JavaScript, without ts-node. */
export async function precompiledStack(
  source: string,
  variables: Readonly<Record<string, string>>,
): Promise<Stack> {
  const NODE_OPTIONS = `${process.env["NODE_OPTIONS"] ?? ""} ${withoutTsNode}`;
  const stack = await Stack.create({ source }, { ...variables, NODE_OPTIONS });
  const compiled = ts.transpile(source, { target: ts.ScriptTarget.ES2025, module: ts.ModuleKind.CommonJS });
  const files = {
    "index.js": compiled + rejectTsNode,
    "package.json": '{ "main": "index.js" }',
    "Pulumi.yaml": "name: program\nruntime: { name: nodejs, options: { typescript: false } }\n",
  };
  for (const [name, text] of Object.entries(files)) fs.writeFileSync(path.join(stack.folder, name), text);
  return stack;
}
