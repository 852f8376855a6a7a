import { isRecord } from "../../provider/util/values";

export type Properties = Readonly<Record<string, unknown>>;

export type Reading =
  | { readonly is: "absent" }
  | { readonly is: "unknown" }
  | { readonly is: "known"; readonly value: unknown };

/** Reads a dotted path. Values that are unknown in a preview are checked again during the update. */
export function read(properties: Properties, path: string): Reading {
  let value: unknown = properties;
  for (const key of path.split(".")) {
    if (!isRecord(value) && !Array.isArray(value)) return { is: "absent" };
    try {
      value = Reflect.get(value, key);
    } catch (error) {
      // @pulumi/policy does not declare this class.
      if (error instanceof Error && error.constructor.name === "UnknownValueError") return { is: "unknown" };
      throw error;
    }
  }
  return value === undefined || value === null ? { is: "absent" } : { is: "known", value };
}

/** Returns `undefined` for an absent or unknown value. */
export function valueAt(properties: Properties, path: string): unknown {
  const reading = read(properties, path);
  return reading.is === "known" ? reading.value : undefined;
}

/** Returns the value if it is a known, non-empty string. */
export function textAt(properties: Properties, path: string): string | undefined {
  const value = valueAt(properties, path);
  return typeof value === "string" && value !== "" ? value : undefined;
}

/** True if the program sets the property, even to an unknown value. False inside an unknown object. */
export function isGiven(properties: Properties, path: string): boolean {
  const reading = read(properties, path);
  if (reading.is === "unknown")
    return !path.includes(".") || read(properties, parentPath(path)).is === "known";
  return reading.is === "known" && reading.value !== "";
}

/** The paths that have a known or unknown value. */
export function presentPaths(properties: Properties, paths: readonly string[] = []): string[] {
  return paths.filter((path) => read(properties, path).is !== "absent");
}

export function parentPath(path: string): string {
  return path.split(".").slice(0, -1).join(".");
}

/** The paths of a list's items, without reading items that may be unknown. */
export function itemPaths(properties: Properties, path: string): string[] {
  const list = valueAt(properties, path);
  return Array.isArray(list) ? Array.from({ length: list.length }, (_, index) => `${path}.${index}`) : [];
}
