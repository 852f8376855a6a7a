import { isRecord, readList, readStringMap } from "../util/values";

/** Reads a nested field of an object that someone else wrote. */
export function fieldAt(object: unknown, ...path: string[]): unknown {
  return path.reduce((value, key) => (isRecord(value) ? value[key] : undefined), object);
}

/** Reads a string field. Go writes an unset string as `""`, so that is `null` too. */
export function stringAt(object: unknown, ...path: string[]): string | null {
  const value = fieldAt(object, ...path);
  return typeof value === "string" && value !== "" ? value : null;
}

/** Reads a map of strings. A missing map is empty. */
export function stringsAt(object: unknown, ...path: string[]): Record<string, string> {
  return readStringMap(fieldAt(object, ...path));
}

/** The list at a path, or an empty one. */
export function listAt(value: unknown, ...path: string[]): readonly unknown[] {
  return readList(fieldAt(value, ...path));
}
