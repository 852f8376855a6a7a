import { formatOrigin, originOf, parseOrigin, type Origin } from "../../provider/contracts/origin";
import { UsageError } from "../usage-error";
import type { InventoryEntry } from "./status";

export type EntryFilter = (entry: InventoryEntry) => boolean;

/**
 * The filter of `--origin`. It selects what a stack manages, or what its record says that the stack has created.
 *
 * @param pattern `<project>` or `<project>/<stack>`, in which `*` stands for any text. `undefined` selects everything.
 * @throws UsageError
 */
export function originFilter(pattern: string | undefined): EntryFilter {
  if (pattern === undefined) return () => true;
  const [, project, stack = "*"] = /^([\w.*-]+)(?:\/([\w.*-]+))?$/.exec(pattern) ?? [];
  if (project === undefined)
    throw new UsageError(
      "--origin must be <project> or <project>/<stack>, such as shop/prod or 'shop/pr-*'.",
    );
  // A record has only the start of a long name.
  const recorded = parseOrigin(formatOrigin({ project, stack }));
  const [isProject, isStack] = [matcher(project, recorded.project), matcher(stack, recorded.stack)];
  return (entry) => originsOf(entry).some((origin) => isProject(origin.project) && isStack(origin.stack));
}

function matcher(pattern: string, recorded: string | undefined): (name: string | undefined) => boolean {
  const expression = new RegExp(
    `^${pattern
      .split(/\*+/)
      .map((part) => RegExp.escape(part))
      .join(".*")}$`,
  );
  return (name) => name !== undefined && (name === recorded || expression.test(name));
}

function originsOf({ resource, stack: path, origin }: InventoryEntry): Origin[] {
  const [project, stack] = path?.split("/") ?? [];
  return [resource === undefined ? {} : originOf(resource), { project, stack }, origin ?? {}];
}
