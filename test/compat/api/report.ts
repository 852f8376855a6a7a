/**
 * Who produces a value, which decides the compatible changes:
 *
 * - `in`: the user. Its type may widen, and new members must be optional.
 * - `out`: the package. It may gain members and literal values, but no other type, such as `undefined`.
 * - `has`: either of them. Only removals count.
 */
export type Direction = "in" | "out" | "has";

/** One element of the API. */
export interface Entry {
  readonly direction: Direction;
  /** Members of its union type; `undefined` is one of them if the element is optional. */
  readonly types: readonly string[];
}

/** Elements by path: `.name` is a property, `(0)` a parameter, `()` a result, `[]` an array item, `{}` a map value. */
export type Report = Map<string, Entry>;

/** An entry for an element that only has to exist. */
export const exists: Entry = { direction: "has", types: [] };

export function formatReport(report: Report): string {
  const lines = [...report].map(([path, { direction, types }]) =>
    [direction, path, types.join(" | ")].join("\t").trimEnd(),
  );
  return `${lines.join("\n")}\n`;
}

export function parseReport(text: string): Report {
  const report: Report = new Map();
  for (const line of text.trimEnd().split("\n")) {
    const [direction, path, types] = line.split("\t");
    if ((direction !== "in" && direction !== "out" && direction !== "has") || path === undefined) {
      throw new Error(`Invalid line in the API report: ${line}`);
    }
    report.set(path, { direction, types: types?.split(" | ") ?? [] });
  }
  return report;
}

/** Lists the changes that break users of the released API. Compatible additions are ignored. */
export function breakingChanges(released: Report, current: Report): string[] {
  const changes: string[] = [];
  for (const [path, { direction, types }] of released) {
    const now = current.get(path)?.types;
    if (now === undefined) {
      const parent = parentPath(path);
      const isParentRemoved = parent !== path && released.has(parent) && !current.has(parent);
      if (!isParentRemoved) changes.push(`${path} was removed`);
      continue;
    }
    const lost = types.filter((type) => !includes(now, type));
    const gained = now.filter((type) => !types.map(widen).includes(widen(type)));
    const broken =
      direction === "out"
        ? [...lost.filter((type) => type !== "undefined" && type !== "null"), ...gained]
        : lost;
    if (broken.length === 0) continue;
    if (direction === "has") changes.push(`${path} no longer has ${lost.join(", ")}`);
    else changes.push(`${path} changed from ${types.join(" | ")} to ${now.join(" | ")}`);
  }
  for (const [path, { direction, types }] of current) {
    if (released.has(path) || direction !== "in" || types.includes("undefined")) continue;
    const owner = /\(\d+\)$/.test(path) ? "function" : /\w$/.test(path) ? "object" : undefined;
    if (owner !== undefined && released.get(parentPath(path))?.types.includes(owner) === true) {
      changes.push(`${path} is new and required`);
    }
  }
  return changes;
}

function parentPath(path: string): string {
  return path.replace(/(\.[^.()[\]{}]+|\(\d*\)|\[\]|\{\})$/, "");
}

function includes(types: readonly string[], type: string): boolean {
  return types.includes(type) || types.includes(widen(type));
}

function widen(type: string): string {
  return type.startsWith('"') ? "string" : type;
}
