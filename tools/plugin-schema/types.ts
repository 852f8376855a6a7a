import * as path from "node:path";
import { isDeepStrictEqual } from "node:util";
import * as ts from "typescript";
import { typeTokenOf } from "../arguments/types";

/** A type reference in a Pulumi schema. A `plain` value cannot be an output. */
export type TypeSpec = { plain?: true } & (
  | { type: "string" | "number" | "integer" | "boolean" }
  | { type: "array"; items: TypeSpec }
  | { type: "object"; additionalProperties: TypeSpec }
  | { $ref: string }
);

/** A property of a resource or of an object type. */
export type PropertySpec = TypeSpec & { description?: string; secret?: true };

/** An object type or a string enum. */
export type ComplexType =
  | {
      type: "object";
      description?: string;
      properties: Record<string, PropertySpec>;
      required: string[];
    }
  | { type: "string"; description?: string; enum: { value: string }[] };

export const repository = path.join(__dirname, "..", "..");

export const anyType: TypeSpec = { $ref: "pulumi.json#/Any" };

/** Where a type is used. */
export interface Usage {
  /** The name for an anonymous type. */
  readonly name: string;
  /** The schema module of the component that uses the type. Core resources have none. */
  readonly module?: string | undefined;
  /** Whether the value is needed at once: a component's argument outside of any `Input`. */
  readonly isPlain?: boolean;
  /** Whether the value is a member of an object type, rather than of a resource. */
  readonly isNested?: boolean;
  /** The arguments of the enclosing generic interface, by parameter name. */
  readonly typeArguments?: ReadonlyMap<string, ts.TypeNode | undefined>;
}

/** The properties of an object and the names of the required ones. */
export interface Members {
  properties: Record<string, PropertySpec>;
  required: string[];
}

/** Converts TypeScript types to schema types. */
export class SchemaTypes {
  /** Named types by token. */
  readonly named: Record<string, ComplexType> = {};

  constructor(
    readonly checker: ts.TypeChecker,
    private readonly packageName: string,
  ) {}

  /** @throws Error if a schema cannot represent the type. */
  of(node: ts.TypeNode, usage: Usage): TypeSpec {
    if (ts.isParenthesizedTypeNode(node) || ts.isTypeOperatorNode(node)) return this.of(node.type, usage);
    if (ts.isUnionTypeNode(node)) return this.#ofUnion(node, usage);
    if (ts.isTypeReferenceNode(node)) return this.#ofReference(node, usage);
    return plainIn(usage, this.#ofStructure(node, usage));
  }

  /** The public properties of an object type, including inherited ones. @param keep Filters the properties. */
  members(node: ts.Node, usage: Usage, keep: (name: string) => boolean = () => true): Members {
    const properties: Record<string, PropertySpec> = {};
    const required: string[] = [];
    for (const { name, flags, declarations } of this.checker.getTypeAtLocation(node).getProperties()) {
      const member = declarations?.find(ts.isPropertySignature);
      if (member?.type === undefined || isInternal(member) || !keep(name)) continue;
      properties[name] = this.property(member.name, member.type, usage);
      if ((flags & ts.SymbolFlags.Optional) === 0 && !mayBeNull(member.type)) required.push(name);
    }
    return { properties, required };
  }

  /** A property with its description. @param owner The usage of the object that has the property. */
  property(name: ts.PropertyName, type: ts.TypeNode, owner: Usage): PropertySpec {
    const spec = this.of(type, { ...owner, name: owner.name + capital(name.getText()) });
    const referred = this.#classOf(type);
    const own = this.described(name);
    if (referred?.name === undefined || isComponent(referred)) return { ...spec, ...own };
    const how = `The output \`reference\` of a ${referred.name.text}, unchanged.`;
    return { ...spec, description: own.description === undefined ? how : `${how}\n\n${own.description}` };
  }

  /** A declaration's documentation, including its default. */
  described(name: ts.Node): { description?: string } {
    const symbol = this.checker.getSymbolAtLocation(name);
    if (symbol === undefined) return {};
    const text = ts.displayPartsToString(symbol.getDocumentationComment(this.checker));
    const tag = symbol.getJsDocTags(this.checker).find((known) => known.name === "default");
    const byDefault = tag === undefined ? "" : `Default: ${inOneLine(ts.displayPartsToString(tag.text))}`;
    const description = [inOneLine(text), byDefault].filter((part) => part !== "").join("\n\n");
    return description === "" ? {} : { description };
  }

  #ofStructure(node: ts.TypeNode, usage: Usage): TypeSpec {
    if (ts.isArrayTypeNode(node)) return { type: "array", items: this.of(node.elementType, usage) };
    if (ts.isTypeLiteralNode(node))
      return this.#name(usage, { type: "object", ...this.members(node, { ...usage, isNested: true }) });
    switch (node.kind) {
      case ts.SyntaxKind.StringKeyword:
        return { type: "string" };
      case ts.SyntaxKind.NumberKeyword:
        return { type: "number" };
      case ts.SyntaxKind.BooleanKeyword:
        return { type: "boolean" };
      default:
        throw new Error(`${usage.name}: a Pulumi schema cannot represent ${node.getText()}`);
    }
  }

  #ofUnion(node: ts.UnionTypeNode, usage: Usage): TypeSpec {
    const [first, ...others] = node.types.filter((type) => !isEmpty(type));
    if (first === undefined) throw new Error(`${usage.name}: ${node.getText()} has no value`);
    if (others.length === 0) return this.of(first, usage);
    const classes = [first, ...others].map((type) =>
      ts.isTypeReferenceNode(type) ? this.#classOf(type) : undefined,
    );
    if (classes.some((one) => one !== undefined && isComponent(one))) return plainIn(usage, anyType);
    // The released schema has no enum for an anonymous union of a core resource.
    const values = usage.module === undefined ? undefined : this.#enumValues(node);
    return values === undefined
      ? anyType
      : plainIn(usage, this.#name(usage, { type: "string", enum: values }));
  }

  #ofReference(node: ts.TypeReferenceNode, usage: Usage): TypeSpec {
    const name = ts.isQualifiedName(node.typeName) ? node.typeName.right.text : node.typeName.text;
    const [first, second] = node.typeArguments ?? [];
    const argument = usage.typeArguments?.get(name);
    if (argument !== undefined) return this.of(argument, usage);
    if (["Input", "Output"].includes(name) && first !== undefined) {
      return this.of(first, { ...usage, isPlain: false });
    }
    if (["Readonly", "Suggested", "OrNone"].includes(name) && first !== undefined)
      return this.of(first, usage);
    if (name === "Record" && second !== undefined) {
      return plainIn(usage, { type: "object", additionalProperties: this.of(second, usage) });
    }
    // Another type would break the programs of typed SDKs. The plugin accepts an object too, as @pulumi/kubernetes does.
    if (name === "Kubeconfig") return plainIn(usage, { type: "string" });
    // Other languages pass the `reference` output in place of a core resource.
    if (name === "AccessedBucket") return anyType;
    const resource = this.#classOf(node);
    if (resource === undefined) return this.#ofDeclared(node, usage);
    if (!isComponent(resource)) return anyType;
    // A Python SDK cannot be imported if an object type refers to a resource of the same module.
    return plainIn(usage, usage.isNested ? anyType : { $ref: `#/resources/${typeTokenOf(resource) ?? ""}` });
  }

  /** An interface or a type alias. */
  #ofDeclared(node: ts.TypeReferenceNode, usage: Usage): TypeSpec {
    const declaration = this.#declarationsOf(node).find(
      (known) => ts.isInterfaceDeclaration(known) || ts.isTypeAliasDeclaration(known),
    );
    if (declaration === undefined) throw new Error(`no declaration of ${node.getText()}`);
    const { text } = declaration.name;
    const typeArguments = new Map(
      declaration.typeParameters?.map(({ name }, index) => [name.text, node.typeArguments?.[index]]),
    );
    // A type that core resources can use too has one token, and accepts outputs.
    const own: Usage = isShared(declaration)
      ? { name: text, typeArguments }
      : { ...usage, name: text.replace(/Args$/, ""), isNested: true, typeArguments };
    const named = (type: ComplexType): TypeSpec =>
      plainIn(usage, this.#name(own, { ...type, ...this.described(declaration.name) }));
    if (ts.isInterfaceDeclaration(declaration))
      return named({ type: "object", ...this.members(declaration, own) });
    const values = this.#enumValues(node);
    if (values !== undefined) return named({ type: "string", enum: values });
    if (ts.isTypeReferenceNode(declaration.type)) return this.of(declaration.type, usage);
    return named(this.#merged(declaration.type, own));
  }

  /** The values of a type that consists of string literals. */
  #enumValues(node: ts.TypeNode): { value: string }[] | undefined {
    const type = this.checker.getTypeAtLocation(node).getNonNullableType();
    const parts = type.isUnion() ? type.types : [type];
    return parts.every((part) => part.isStringLiteral()) ? parts.map(({ value }) => ({ value })) : undefined;
  }

  /** The class of this package that a type names, if any. */
  #classOf(node: ts.TypeNode): ts.ClassDeclaration | undefined {
    const declared = ts.isTypeReferenceNode(node)
      ? this.#declarationsOf(node).find(ts.isClassDeclaration)
      : undefined;
    return declared !== undefined && typeTokenOf(declared) !== undefined ? declared : undefined;
  }

  #declarationsOf(node: ts.TypeReferenceNode): readonly ts.Declaration[] {
    const symbol = this.checker.getSymbolAtLocation(node.typeName);
    return symbol === undefined ? [] : declarationsOf(symbol, this.checker);
  }

  /** Merges a union into one object type, because a schema cannot represent it otherwise. */
  #merged(node: ts.TypeNode, usage: Usage): ComplexType & { type: "object" } {
    const properties: Record<string, PropertySpec> = {};
    const visit = (part: ts.TypeNode): void => {
      if (ts.isParenthesizedTypeNode(part)) visit(part.type);
      else if (ts.isUnionTypeNode(part) || ts.isIntersectionTypeNode(part)) part.types.forEach(visit);
      else if (ts.isTypeLiteralNode(part)) {
        for (const member of part.members) {
          if (!ts.isPropertySignature(member) || member.type === undefined) continue;
          const name = member.name.getText();
          const isLiteral = ts.isLiteralTypeNode(member.type) || isLiteralUnion(member.type);
          properties[name] ??= isLiteral
            ? { type: "string", ...this.described(member.name) }
            : this.property(member.name, member.type, usage);
        }
      } else throw new Error(`${usage.name}: a Pulumi schema cannot represent ${part.getText()}`);
    };
    visit(node);
    return { type: "object", properties, required: [] };
  }

  #name({ module = "index", name }: Usage, type: ComplexType): TypeSpec {
    const token = `${this.packageName}:${module}:${name}`;
    if (!isDeepStrictEqual((this.named[token] ??= type), type))
      throw new Error(`two types are named ${token}`);
    return { $ref: `#/types/${token}` };
  }
}

/** The declarations of a symbol, or of the symbol that it imports or exports. */
export function declarationsOf(symbol: ts.Symbol, checker: ts.TypeChecker): readonly ts.Declaration[] {
  const target = (symbol.flags & ts.SymbolFlags.Alias) === 0 ? symbol : checker.getAliasedSymbol(symbol);
  return target.declarations ?? [];
}

/** True for a component of this package. Its other resources have dynamic types. */
export function isComponent(declared: ts.ClassDeclaration): boolean {
  return typeTokenOf(declared)?.startsWith("cosi:") === true;
}

/** False for a type that belongs to the components or to an API model. */
function isShared(declaration: ts.Declaration): boolean {
  return !/^(components|provider\/models)\//.test(
    path.relative(repository, declaration.getSourceFile().fileName),
  );
}

function plainIn({ isPlain = false }: Usage, type: TypeSpec): TypeSpec {
  return isPlain ? { ...type, plain: true } : type;
}

/** True if the declaration is tagged as internal. */
export function isInternal(node: ts.Node): boolean {
  return ts.getJSDocTags(node).some((tag) => tag.tagName.text === "internal");
}

/** True for a type that has `null` or `undefined` among its values. */
export function mayBeNull(node: ts.TypeNode): boolean {
  if (ts.isUnionTypeNode(node)) return node.types.some(isEmpty);
  const [first] = ts.isTypeReferenceNode(node) ? (node.typeArguments ?? []) : [];
  return first !== undefined && /\b(Input|Output)$/.test(nameOf(node)) && mayBeNull(first);
}

function nameOf(node: ts.TypeNode): string {
  return ts.isTypeReferenceNode(node) ? node.typeName.getText() : "";
}

function isEmpty(node: ts.TypeNode): boolean {
  if (node.kind === ts.SyntaxKind.UndefinedKeyword) return true;
  return ts.isLiteralTypeNode(node) && node.literal.kind === ts.SyntaxKind.NullKeyword;
}

function isLiteralUnion(node: ts.TypeNode): boolean {
  return ts.isUnionTypeNode(node) && node.types.every((type) => ts.isLiteralTypeNode(type));
}

function capital(text: string): string {
  return text.slice(0, 1).toUpperCase() + text.slice(1);
}

/** Unwraps each paragraph and replaces links with their target names. */
function inOneLine(text: string): string {
  return text
    .replace(/\{@link\s+(\S+)\s*\}/g, "`$1`")
    .split(/\n\s*\n/)
    .map((paragraph) => paragraph.replace(/\s*\n\s*/g, " ").trim())
    .join("\n\n");
}
