import * as ts from "typescript";
import { typeTokenOf } from "../arguments/types";
import { describedResources, type ResourceSpec } from "./resources";
import {
  anyType,
  declarationsOf,
  isComponent,
  isInternal,
  mayBeNull,
  type Members,
  type SchemaTypes,
  type Usage,
} from "./types";

/** The components that stand for the modules' `install` functions, and the input that takes them. */
const installations = "components/plugin/installations.ts";

/** The modules whose components the plugin serves, relative to the repository. */
export const componentEntries = [
  ...["app", "objectstorage", "objectbucket", "deployment"].map((module) => `components/${module}/index.ts`),
  installations,
];

/** Components pass on the secret outputs of the core resources. Some use the AWS name of the secret key. */
const secretOutputs = new Set([
  ...describedResources.flatMap((core) => core.secretOutputs),
  "secretAccessKey",
]);

/** The plugin's components by token. @param sourceOf Returns one of `componentEntries`. */
export function componentsOf(
  sourceOf: (file: string) => ts.SourceFile,
  types: SchemaTypes,
): Record<string, ResourceSpec> {
  const exportsOf = (file: string): ts.Declaration[] => {
    const module = types.checker.getSymbolAtLocation(sourceOf(file));
    if (module === undefined) throw new Error(`${file} is not a module`);
    return types.checker
      .getExportsOfModule(module)
      .flatMap((exported) => declarationsOf(exported, types.checker));
  };
  const input = exportsOf(installations).find(ts.isInterfaceDeclaration)?.members[0]?.name;
  if (input?.getText() !== "installation") throw new Error(`${installations} declares no input installation`);
  const classes = componentEntries.flatMap(exportsOf).filter(ts.isClassDeclaration).filter(isComponent);
  return Object.fromEntries(
    classes.map((declared) => {
      const token = typeTokenOf(declared) ?? "";
      const component = componentOf(token, declared, types);
      const inputProperties = withInstallation(token, component.inputProperties, types.described(input));
      return [token, { ...component, inputProperties }];
    }),
  );
}

/** A module's components select their cluster through its Installation, instead of `kubeconfig` and `context`. */
function withInstallation(
  token: string,
  inputs: Members["properties"],
  described: { description?: string },
): Members["properties"] {
  const [, module = "", name = ""] = token.split(":");
  if (["Installation", "AppBucketAccess", "AppDatabase", "AppDatabaseAccess"].includes(name)) return inputs;
  // It takes the Installation of either objectstorage or objectbucket.
  if (name === "AppBucket") return { ...inputs, installation: { ...anyType, ...described } };
  return {
    ...Object.fromEntries(
      Object.entries(inputs).filter(([input]) => !["kubeconfig", "context"].includes(input)),
    ),
    installation: { $ref: `#/resources/cosi:${module}:Installation`, plain: true, ...described },
  };
}

function componentOf(token: string, declared: ts.ClassDeclaration, types: SchemaTypes): ResourceSpec {
  const [, module, name = ""] = token.split(":");
  const { parameters } = declared.members.find(ts.isConstructorDeclaration) ?? {};
  const args = parameters?.find((parameter) => parameter.name.getText() === "args")?.type;
  if (args === undefined) throw new Error(`the constructor of ${token} has no parameter args`);
  const inputs = types.members(args, { name, module, isPlain: true });
  return {
    ...types.described(declared.name ?? declared),
    isComponent: true,
    inputProperties: inputs.properties,
    requiredInputs: inputs.required,
    ...outputsOf(declared, { name, module }, types),
  };
}

/** The public properties of type `Output`. The others exist only in TypeScript. */
function outputsOf(declared: ts.ClassDeclaration, usage: Usage, types: SchemaTypes): Members {
  const outputs: Members = { properties: {}, required: [] };
  // Inherited members count, except those of Pulumi's base classes.
  const members = types.checker
    .getTypeAtLocation(declared)
    .getProperties()
    .flatMap(({ declarations = [] }) =>
      declarations.filter((each) => ts.isPropertyDeclaration(each) || ts.isGetAccessor(each)),
    )
    .filter((member) => !member.getSourceFile().isDeclarationFile);
  for (const member of members) {
    if (member.type === undefined || !isOutput(member.type) || isInternal(member)) continue;
    if (ts.isPrivateIdentifier(member.name)) continue;
    const name = member.name.getText();
    const property = types.property(member.name, member.type, usage);
    outputs.properties[name] = secretOutputs.has(name) ? { ...property, secret: true } : property;
    if (member.questionToken === undefined && !mayBeNull(member.type)) outputs.required.push(name);
  }
  return outputs;
}

function isOutput(type: ts.TypeNode): boolean {
  if (ts.isUnionTypeNode(type)) return type.types.some(isOutput);
  return ts.isTypeReferenceNode(type) && /\bOutput$/.test(type.typeName.getText());
}
