import ts from "typescript";
import { exists, type Direction, type Report } from "./report";

const opposite = { in: "out", out: "in", has: "has" } as const;

/** Generic types whose argument is described at the same path, and their names in the report. */
const wrappers = new Map([
  ["Promise", "Promise"],
  ["OutputInstance", "Output"],
]);

/** Describes TypeScript types by structure, so that moving or renaming a type that is not exported changes nothing. */
export class TypeWalker {
  readonly report: Report = new Map();
  readonly #checker: ts.TypeChecker;
  readonly #described = new Set<ts.Type | ts.Symbol>();

  /** @param compact Lists an export by name only if its structure is already in the report. */
  constructor(
    private readonly program: ts.Program,
    private readonly compact: boolean,
  ) {
    this.#checker = program.getTypeChecker();
  }

  /** Describes all exports of a source file. */
  addModule(path: string, file: string): void {
    this.#module(path, this.#moduleSymbol(file));
  }

  /** Describes one exported type or constant as an output. */
  addOutput(path: string, file: string, name: string): void {
    this.#walk(path, [this.#exportedType(file, name)], "out");
  }

  /** Lists the names, at any depth, of the properties that a dynamic provider reads from the state. */
  addStateKeys(path: string, file: string): void {
    const checker = this.#checker;
    const remove = this.#exportedType(file, "provider").getProperty("delete");
    const state = remove && checker.getTypeOfSymbol(remove).getCallSignatures()[0]?.parameters[1];
    if (state === undefined) throw new Error(`The provider in ${file} has no method delete(id, state)`);
    const walker = new TypeWalker(this.program, false);
    walker.#walk(path, [checker.getTypeOfSymbol(state)], "has");
    const keys = [...walker.report.keys()].flatMap((each) => {
      const [, parent, key] = /^(.*)\.(\w+)$/.exec(each) ?? [];
      return parent === undefined || key === undefined ? [] : [{ parent, key }];
    });
    for (const [parent, members] of Map.groupBy(keys, (each) => each.parent)) {
      this.report.set(parent, { direction: "has", types: members.map(({ key }) => key) });
    }
  }

  #moduleSymbol(file: string): ts.Symbol {
    const source = this.program.getSourceFile(file);
    const symbol = source && this.#checker.getSymbolAtLocation(source);
    if (symbol === undefined) throw new Error(`${file} is not a module`);
    return symbol;
  }

  #exportedType(file: string, name: string): ts.Type {
    const symbol = this.#checker.tryGetMemberInModuleExports(name, this.#moduleSymbol(file));
    if (symbol === undefined) throw new Error(`${file} does not export ${name}`);
    return this.#typeOf(this.#resolve(symbol));
  }

  #resolve(symbol: ts.Symbol): ts.Symbol {
    return symbol.flags & ts.SymbolFlags.Alias ? this.#checker.getAliasedSymbol(symbol) : symbol;
  }

  #typeOf(symbol: ts.Symbol): ts.Type {
    return isValue(symbol)
      ? this.#checker.getTypeOfSymbol(symbol)
      : this.#checker.getDeclaredTypeOfSymbol(symbol);
  }

  #module(path: string, module: ts.Symbol): void {
    this.report.set(path, exists);
    const exported = this.#checker
      .getExportsOfModule(module)
      .map((symbol) => ({ name: `${path}.${symbol.name}`, symbol: this.#resolve(symbol) }))
      // Values come first: their signatures determine which types are inputs.
      .sort((a, b) => Number(isValue(b.symbol)) - Number(isValue(a.symbol)));
    for (const { name, symbol } of exported) {
      const type = this.#typeOf(symbol);
      if (symbol.flags & ts.SymbolFlags.Module) this.#module(name, symbol);
      else if (this.compact && this.#described.has(isValue(symbol) ? symbol : type))
        this.report.set(name, exists);
      else if (symbol.flags & ts.SymbolFlags.Class) {
        this.report.set(name, { direction: "out", types: ["function"] });
        this.#parameters(name, type.getConstructSignatures(), "in", []);
        this.#members(name, [type], "out", []);
        this.#members(`${name}.prototype`, [this.#checker.getDeclaredTypeOfSymbol(symbol)], "out", []);
      } else this.#walk(name, [type], isValue(symbol) ? "out" : "has");
      this.#described.add(symbol);
    }
  }

  /** Describes the union of `types`. `ancestors` stops the descent into recursive types. */
  #walk(
    path: string,
    types: readonly ts.Type[],
    direction: Direction,
    ancestors: readonly ts.Type[] = [],
  ): void {
    const checker = this.#checker;
    const names = new Set<string>();
    const [objects, items] = [new Set<ts.Type>(), new Set<ts.Type>()];
    const signatures: ts.Signature[] = [];
    const pending = new Set(types);
    for (const type of pending) {
      const parts = type.isIntersection() ? type.types : [type];
      const wrapper = parts.find((part) => wrappers.has(part.getSymbol()?.name ?? ""));
      const symbol = type.getSymbol();
      if (type.isUnion()) for (const member of type.types) pending.add(member);
      else if (wrapper !== undefined) {
        names.add(wrappers.get(wrapper.symbol.name) ?? "");
        for (const inner of checker.getTypeArguments(wrapper as ts.TypeReference).slice(0, 1))
          pending.add(inner);
      } else if (parts.some(({ flags }) => flags & ts.TypeFlags.String)) names.add("string");
      else if (!parts.every(({ flags }) => flags & ts.TypeFlags.Object))
        names.add(checker.typeToString(type));
      else if (ancestors.includes(type)) names.add("recursive");
      else if (checker.isArrayLikeType(type)) {
        names.add("array");
        items.add(type);
      } else if (symbol !== undefined && isNominal(symbol)) names.add(symbol.name);
      else if (type.getCallSignatures().length > 0) {
        names.add("function");
        signatures.push(...type.getCallSignatures());
      } else {
        names.add("object");
        objects.add(type);
        this.#described.add(type);
      }
    }
    this.report.set(path, { direction, types: [...names].sort() });
    const chain = [...ancestors, ...[...pending].filter((type) => !type.isUnion())];
    const nested = {
      "[]": [...items].flatMap((type) => type.getNumberIndexType() ?? []),
      "{}": [...objects].flatMap((type) => type.getStringIndexType() ?? []),
      "()": signatures.map((signature) => signature.getReturnType()),
    };
    this.#members(path, [...objects], direction, chain);
    this.#parameters(path, signatures, opposite[direction], chain);
    for (const [suffix, inner] of Object.entries(nested)) {
      if (inner.length > 0) this.#walk(path + suffix, inner, direction, chain);
    }
  }

  #members(path: string, objects: readonly ts.Type[], direction: Direction, chain: readonly ts.Type[]): void {
    const members = objects.flatMap((type) => type.getProperties().filter(isPublic));
    for (const name of new Set(members.map((member) => member.name).sort())) {
      const types = objects.map((type) => {
        const member = type.getProperty(name);
        return member === undefined
          ? this.#checker.getUndefinedType()
          : this.#checker.getTypeOfSymbol(member);
      });
      this.#walk(`${path}.${name}`, types, direction, chain);
    }
  }

  #parameters(
    path: string,
    signatures: readonly ts.Signature[],
    direction: Direction,
    chain: readonly ts.Type[],
  ): void {
    const checker = this.#checker;
    const count = Math.max(0, ...signatures.map(({ parameters }) => parameters.length));
    for (let index = 0; index < count; index++) {
      const types = signatures.flatMap(({ parameters }) => {
        const declaration = parameters[index]?.valueDeclaration;
        const isRequired =
          declaration && ts.isParameter(declaration) && !checker.isOptionalParameter(declaration);
        const declared = parameters.slice(index, index + 1).map((each) => checker.getTypeOfSymbol(each));
        return isRequired ? declared : [...declared, checker.getUndefinedType()];
      });
      this.#walk(`${path}(${index})`, types, direction, chain);
    }
  }
}

function isValue({ flags }: ts.Symbol): boolean {
  return (flags & ts.SymbolFlags.Value) !== 0;
}

function isExternal({ declarations = [] }: ts.Symbol): boolean {
  return declarations.some((node) => node.getSourceFile().fileName.includes("/node_modules/"));
}

/** Classes, and the interfaces of other packages, are reported by name. */
function isNominal(symbol: ts.Symbol): boolean {
  const { flags } = symbol;
  return (
    (flags & ts.SymbolFlags.Class) !== 0 || ((flags & ts.SymbolFlags.Interface) !== 0 && isExternal(symbol))
  );
}

function isPublic(symbol: ts.Symbol): boolean {
  const isHidden = (node: ts.Declaration): boolean =>
    (ts.getCombinedModifierFlags(node) & ts.ModifierFlags.NonPublicAccessibilityModifier) !== 0 ||
    ts.getJSDocTags(node).some(({ tagName }) => tagName.text === "internal");
  return (
    !/^(#|__@|prototype$)/.test(symbol.name) && !isExternal(symbol) && !symbol.declarations?.some(isHidden)
  );
}
