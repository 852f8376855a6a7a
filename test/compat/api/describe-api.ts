import { createRequire } from "node:module";
import * as path from "node:path";
import ts from "typescript";
import type * as commands from "../../../cli/commands";
import type { Checkout } from "../support/checkout";
import { exists, type Direction, type Report } from "./report";
import { TypeWalker } from "./type-walker";

/** Outputs of the CLI: path in the report, source file and export. Update the last two when the code moves. */
const cliOutputs = [
  ["json:review", "cli/review/review.ts", "Review"],
  ["json:conformance", "cli/conformance/report.ts", "Report"],
  ["exit-codes", "cli/exit-codes.ts", "exitCodes"],
] as const;

/** Kubernetes metadata keys, gRPC metadata keys and environment variables. */
const fixedName =
  /^(pulumi-cosi\/[a-z-]+|pulumi-cosi-(owner|request)|(PULUMI_COSI|[A-Z\d]+_DRIVER)_[A-Z\d_]+)$/;

/**
 * Describes what programs, scripts and stored states depend on.
 *
 * @param providers Module specifiers of dynamic providers, as states store them.
 * @param options `compact` omits repetitions, for a report that is checked in.
 */
export async function describeApi(
  checkout: Checkout,
  providers: readonly string[],
  { compact = false } = {},
): Promise<Report> {
  const { exports, bin } = checkout.manifest;
  const source = (built: string): string =>
    path.join(checkout.root, path.relative(path.join(checkout.root, "dist"), built).replace(/\.js$/, ".ts"));
  const moduleSource = (specifier: string): string => source(checkout.resolve(specifier));
  const subpaths = Object.keys(exports).filter((key) => /^\.\/[\w-]+$/.test(key));
  const entries = [...subpaths, "."].map((key) => path.posix.join("pulumi-cosi", key));
  const program = ts.createProgram(
    [
      ...[...entries, ...providers].map(moduleSource),
      ...Object.keys(bin).map((name) => source(checkout.bin(name))),
      // No import leads to these, because each is loaded by its name.
      ...ts.sys.readDirectory(checkout.root, [".ts"], [], ["cli/*/command.ts"]),
    ],
    { strict: true, target: ts.ScriptTarget.ES2024, module: ts.ModuleKind.NodeNext, types: [] },
  );

  const walker = new TypeWalker(program, compact);
  for (const entry of entries) walker.addModule(path.posix.basename(entry), moduleSource(entry));
  for (const [name, file, type] of cliOutputs) walker.addOutput(name, path.join(checkout.root, file), type);
  for (const provider of providers) {
    walker.addStateKeys(provider.replace("pulumi-cosi/provider/", "state:"), moduleSource(provider));
  }
  const { report } = walker;
  for (const name of Object.keys(bin)) report.set(`bin:${name}`, exists);
  for (const name of fixedNames(program)) report.set(`name:${name}`, exists);
  await addCommands(report, checkout);
  addPluginSchema(report, checkout.readJson("provider/plugin/schema.json") as PluginSchema);
  return report;
}

function fixedNames(program: ts.Program): string[] {
  const names: string[] = [];
  const visit = (node: ts.Node): void => {
    if (ts.isStringLiteral(node) && fixedName.test(node.text)) names.push(node.text);
    node.forEachChild(visit);
  };
  for (const file of program.getSourceFiles()) if (!file.isDeclarationFile) visit(file);
  return names.sort();
}

/** Adds the commands and flags in the help text, after checking that the parser accepts them. */
async function addCommands(report: Report, checkout: Checkout): Promise<void> {
  const { runCommandLine } = createRequire(checkout.bin("pulumi-cosi"))("./commands") as typeof commands;
  const run = async (...args: string[]) => {
    const printed = { stdout: "", stderr: "" };
    await runCommandLine(args, {
      out: (text) => (printed.stdout += text),
      err: (text) => (printed.stderr += text),
      input: undefined,
      interactive: false,
      environment: {},
      interrupt: new AbortController().signal,
    });
    return printed;
  };
  for (const [, command = ""] of (await run("--help")).stdout.matchAll(/^ {2}([a-z][a-z-]*) {2}/gm)) {
    const args: string[] = [];
    const flags = (await run(command, "--help")).stdout.matchAll(/^ {2}(?:(-\w), )?(--[\w-]+)(?: (\S+))?/gm);
    for (const [, short, flag = "", value] of flags) {
      const types = value === undefined ? ["switch"] : /^\w+\|/.test(value) ? value.split("|") : ["value"];
      for (const name of short === undefined ? [flag] : [short, flag]) {
        report.set(`cli:${command} ${name}`, { direction: "has", types });
        // --command consumes the rest of the command line.
        if (name !== "--command") args.push(name, ...(value === undefined ? [] : ["1"]));
      }
    }
    // The parser reports the first flag that it rejects.
    const { stderr } = await run(command, ...args, "--end-of-flags");
    if (!stderr.includes("--end-of-flags")) throw new Error(`A documented flag is rejected: ${stderr}`);
  }
}

interface SchemaType {
  readonly type?: string;
  readonly $ref?: string;
  readonly oneOf?: readonly SchemaType[];
  readonly enum?: readonly { readonly value: unknown }[];
  readonly items?: SchemaType;
  readonly additionalProperties?: SchemaType;
  readonly properties?: Readonly<Record<string, SchemaType>> | undefined;
  readonly required?: readonly string[] | undefined;
  readonly inputProperties?: Readonly<Record<string, SchemaType>>;
  readonly requiredInputs?: readonly string[];
}

type PluginSchema = Readonly<Record<"types" | "resources", Readonly<Record<string, SchemaType>>>>;

function addPluginSchema(report: Report, schema: PluginSchema): void {
  const add = (name: string, given: SchemaType, direction: Direction, isRequired = true): void => {
    const type = schema.types[given.$ref?.replace("#/types/", "") ?? ""] ?? given;
    const types =
      type.enum?.map(({ value }) => JSON.stringify(value)) ??
      (type.oneOf ?? [type]).map((each) => each.type ?? "any");
    report.set(name, { direction, types: isRequired ? types : [...types, "undefined"] });
    if (type.items) add(`${name}[]`, type.items, direction);
    if (type.additionalProperties) add(`${name}{}`, type.additionalProperties, direction);
    for (const [key, property] of Object.entries(type.properties ?? {})) {
      add(`${name}.${key}`, property, direction, type.required?.includes(key) === true);
    }
  };
  for (const token of Object.keys(schema.types)) report.set(token, exists);
  for (const [token, resource] of Object.entries(schema.resources)) {
    add(token, { ...resource, type: "object" }, "out");
    add(
      `${token}(0)`,
      { type: "object", properties: resource.inputProperties, required: resource.requiredInputs },
      "in",
    );
  }
}
