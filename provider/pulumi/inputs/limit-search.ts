// Walks the guarded parts of a program's arguments, including those inside outputs and promises.
import * as pulumi from "@pulumi/pulumi";
import { internalsOf, valueWithoutDependencies } from "../sdk-workarounds";
import type { Limit } from "./limits";
import { isMap, isUnresolved } from "./value-kinds";
import { pathTo } from "./value-problems";

/** A guarded part of the arguments. */
export interface Place {
  readonly path: string;
  readonly limit: Limit;
}

/** @param isResolved The value is that of an output or a promise. */
type Matcher = (value: unknown, limit: Limit, isResolved: boolean) => boolean;

/** Finds the parts that match. Returns no search if none does, and the value has no output or promise. */
export function searchLimits(root: unknown, rootLimit: Limit, matches: Matcher): Promise<Place[]>[] {
  function visit(value: unknown, limit: Limit, path: string, isResolved = false): Promise<Place[]>[] {
    // A failed output reports its error where it is consumed.
    if (isUnresolved(value)) return [visitResolved(value, limit, path).catch(() => [])];
    if (matches(value, limit, isResolved)) return [Promise.resolve([{ path, limit }])];
    const pathOf = (key: string) =>
      Array.isArray(value) ? `${path}[${key}]` : path === "" ? key : pathTo(path, key);
    return partsOf(value, limit).flatMap((part) => visit(part.value, part.limit, pathOf(part.key)));
  }

  async function visitResolved(value: unknown, limit: Limit, path: string): Promise<Place[]> {
    const isOutput = pulumi.Output.isInstance(value);
    if (isOutput && !(await internalsOf(value).isKnown)) return [];
    const resolved: unknown = await (isOutput ? valueWithoutDependencies(value) : value);
    return (await Promise.all(visit(resolved, limit, path, true))).flat();
  }

  return visit(root, rootLimit, "");
}

export function partsOf(
  value: unknown,
  { members = {}, each }: Limit,
): { key: string; value: unknown; limit: Limit }[] {
  if (!Array.isArray(value) && !isMap(value)) return [];
  return Object.entries<unknown>(value).flatMap(([key, part]) => {
    const limit = Object.hasOwn(members, key) ? members[key] : each;
    return limit === undefined ? [] : [{ key, value: part, limit }];
  });
}
