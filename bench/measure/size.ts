import * as fs from "node:fs";
import * as path from "node:path";
import ts from "typescript";
import { Stack } from "../../tools/local/stack";
import { bareCalls, type BareCalls } from "../parts/bare-calls";
import { sourceOf, type ProgramName } from "../programs";
import { Cycle, type Command, type Parts, type Step } from "./cycle";
import type { Shape } from "./shape";

/** `precompiled` runs JavaScript without checkpoints or faults. Each other variant changes one of the three. */
export type Variant = "precompiled" | "ts-node" | "checkpoints" | "faults";

/** One command, measured for both programs. */
export interface Sample {
  readonly n: number;
  readonly variant: Variant;
  readonly command: Command;
  readonly ours: Step;
  readonly baseline: Step;
  /** The same RPCs from a bare gRPC client. Their time is added to the baseline. */
  readonly bare: BareCalls;
}

/** Alternates between the two programs, so that other load on the machine affects both. */
export async function measurePair(
  parts: Parts,
  { n, variant }: Pick<Sample, "n" | "variant">,
  shape: Shape,
  commands: readonly Command[],
): Promise<Sample[]> {
  const variables = {
    BENCH_CLAIMS: String(n),
    BENCH_SHAPE: JSON.stringify(shape),
    ...(variant === "checkpoints" ? {} : withoutCheckpoints),
  };
  const bare = await bareCalls(parts.driver.endpoint, n);
  const plain = await createStack("plain", parts, variant);
  const claims = await createStack("claims", parts, variant);
  try {
    const baseline = new Cycle(plain, parts, variables);
    const ours = new Cycle(claims, parts, variables, variant === "faults" ? 0.1 : 0);
    const samples: Sample[] = [];
    for (const command of commands) {
      samples.push({
        n,
        variant,
        command,
        bare,
        baseline: await baseline.run(command),
        ours: await ours.run(command),
      });
    }
    return samples;
  } finally {
    await plain.remove();
    await claims.remove();
  }
}

/** The file backend writes the state once, at the end. */
export const withoutCheckpoints = { PULUMI_SKIP_CHECKPOINTS: "true", PULUMI_EXPERIMENTAL: "true" };

/** Creates a stack that uses the benchmark's cluster and driver. */
export function createStack(
  name: ProgramName,
  { kubeconfig, driver }: Parts,
  variant: Variant = "precompiled",
): Promise<Stack> {
  const source = sourceOf(name);
  const variables = { KUBECONFIG: kubeconfig, COSI_ENDPOINT: driver.endpoint };
  return variant === "ts-node" ? Stack.create({ source }, variables) : precompiledStack(source, variables);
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
  const compiled = ts.transpile(source, { target: ts.ScriptTarget.ES2022, module: ts.ModuleKind.CommonJS });
  const files = {
    "index.js": compiled + rejectTsNode,
    "package.json": '{ "main": "index.js" }',
    "Pulumi.yaml": "name: program\nruntime: { name: nodejs, options: { typescript: false } }\n",
  };
  for (const [name, text] of Object.entries(files)) fs.writeFileSync(path.join(stack.folder, name), text);
  return stack;
}
