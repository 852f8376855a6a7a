import * as path from "node:path";
import * as ts from "typescript";
import { typeTokenOf } from "../arguments/types";
import { componentEntries, componentsOf } from "./components";
import { describedResources, type DescribedResource, type ResourceSpec } from "./resources";
import {
  anyType,
  isInternal,
  mayBeNull,
  repository,
  SchemaTypes,
  type ComplexType,
  type PropertySpec,
} from "./types";

const packageName = "cosi";

/**
 * Pulumi rejects a schema with both the resource `cosi:index:Deployment` and a module `deployment`, and neither token
 * can change. This format makes it read the module as `deploy`, which the SDKs rename.
 */
const moduleFormat = "^(deploy|.*)";
const moduleNames = { deploy: "deployment" };

/** Settings of the SDK generators. The names of the packages are their defaults, which programs already import. */
const language = {
  go: {
    importBasePath: "example.com/pulumi-cosi/sdk/go/cosi",
    // Otherwise the SDK uses input types for the items of plain lists that it does not declare.
    generateExtraInputTypes: true,
    moduleToPackage: moduleNames,
    respectSchemaVersion: true,
  },
  python: {
    packageName: "pulumi_cosi",
    moduleNameOverrides: moduleNames,
    inputTypes: "classes-and-dicts",
    pyproject: { enabled: true },
    respectSchemaVersion: true,
  },
};

/** The plugin's schema without its version. */
export interface Schema {
  name: string;
  displayName: string;
  description: string;
  keywords: string[];
  meta: { moduleFormat: string };
  language: typeof language;
  config: Record<string, never>;
  provider: { description: string };
  types: Record<string, ComplexType>;
  resources: Record<string, ResourceSpec>;
}

/** Generates the schema from the arguments, outputs and comments of the TypeScript classes. */
export function schemaOfClasses(): Schema {
  const files = [...describedResources.map(({ file }) => file), ...componentEntries];
  const program = ts.createProgram(
    files.map((file) => path.join(repository, file)),
    {
      strict: true,
      target: ts.ScriptTarget.ES2025,
      module: ts.ModuleKind.NodeNext,
      skipLibCheck: true,
      resolveJsonModule: true,
      types: [],
    },
  );
  const types = new SchemaTypes(program.getTypeChecker(), packageName);
  const resources: Record<string, ResourceSpec> = {};
  const sourceOf = (file: string): ts.SourceFile => {
    const source = program.getSourceFile(path.join(repository, file));
    if (source === undefined) throw new Error(`there is no ${file}`);
    return source;
  };
  for (const described of describedResources) {
    resources[`${packageName}:index:${described.type}`] = resourceOf(
      described,
      sourceOf(described.file),
      types,
    );
  }
  Object.assign(resources, componentsOf(sourceOf, types));
  return {
    name: packageName,
    displayName: "COSI",
    description: "Buckets and databases through any driver of the Container Object Storage Interface",
    keywords: ["cosi", "object-storage", "s3", "category/infrastructure"],
    // No `license`: Pulumi's Python generator writes it as a TOML table, which setuptools has deprecated.
    meta: { moduleFormat },
    language,
    config: {},
    provider: { description: "The provider has no settings. Configure connections on the Driver." },
    types: types.named,
    resources,
  };
}

function resourceOf(described: DescribedResource, source: ts.SourceFile, types: SchemaTypes): ResourceSpec {
  const { type, references, alternativeNames, secretInputs, secretOutputs, isReferred } = described;
  const args = find(source, ts.isInterfaceDeclaration, `${type}Args`);
  const { properties: inputProperties, required: requiredInputs } = types.members(
    args,
    { name: type },
    (name) => !alternativeNames.includes(name) && !(name in references),
  );
  for (const [input, of] of Object.entries(references)) {
    const member = args.members.find(({ name }) => name?.getText() === input);
    if (member === undefined) throw new Error(`${type}Args has no ${input}`);
    const { description = "" } = member.name === undefined ? {} : types.described(member.name);
    const how = `The output \`reference\` of a ${of}, unchanged.`;
    inputProperties[input] = {
      ...anyType,
      description: description === "" ? how : `${how}\n\n${description}`,
    };
    if (member.questionToken === undefined) requiredInputs.push(input);
  }
  markSecret(inputProperties, secretInputs);

  const declared = find(source, ts.isClassDeclaration, type);
  const properties: Record<string, PropertySpec> = {};
  const required: string[] = [];
  for (const member of declared.members) {
    if (!ts.isPropertyDeclaration(member) || member.type === undefined || isInternal(member)) continue;
    // The class derives the other members from its arguments.
    if (member.modifiers?.some(({ kind }) => kind === ts.SyntaxKind.DeclareKeyword) !== true) continue;
    const name = member.name.getText();
    properties[name] = types.property(member.name, member.type, { name: type });
    if (!mayBeNull(member.type)) required.push(name);
  }
  if (isReferred) {
    properties["reference"] = {
      ...anyType,
      description: `A reference to this ${type}. Pass it unchanged to other resources.`,
    };
    required.push("reference");
  }
  markSecret(
    properties,
    secretOutputs.filter((name) => name in properties),
  );
  const { description } = declared.name === undefined ? {} : types.described(declared.name);
  return {
    ...(description === undefined ? {} : { description }),
    inputProperties,
    requiredInputs,
    properties,
    required,
    aliases: [{ type: dynamicTypeOf(declared) }],
  };
}

/** The dynamic resource type that the class declares. */
function dynamicTypeOf(declared: ts.ClassDeclaration): string {
  const token = typeTokenOf(declared);
  if (token === undefined) throw new Error(`${declared.name?.text ?? "a class"} does not declare its type`);
  return token;
}

function markSecret(properties: Record<string, PropertySpec>, names: readonly string[]): void {
  for (const name of names) {
    const property = properties[name];
    if (property === undefined) throw new Error(`there is no property ${name} to mark as secret`);
    properties[name] = { ...property, secret: true };
  }
}

function find<Node extends ts.InterfaceDeclaration | ts.ClassDeclaration>(
  source: ts.SourceFile,
  is: (node: ts.Node) => node is Node,
  name: string,
): Node {
  for (const statement of source.statements) {
    if (is(statement) && statement.name?.text === name) return statement;
  }
  throw new Error(`${source.fileName} has no ${name}`);
}
