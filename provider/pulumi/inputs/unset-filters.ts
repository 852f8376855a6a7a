// Pulumi drops a member that is `undefined`, so a provider cannot tell `prefix: config.get("x")` from a rule without a
// prefix. The program lists such filters. The provider knows which rules are new, and raises the error.
import type * as pulumi from "@pulumi/pulumi";
import type { UnsetFilter } from "../../run/steps";
import { readRecord } from "../../util/values";
import { isDeclaredByComponent } from "../program-stop";
import { searchLimits } from "./limit-search";
import { limits } from "./limits";

const settingsOfComponents = new WeakMap<object, unknown>();

/**
 * Keeps a component's `settings` as the program wrote them. In those that it passes to its bucket, an output with the
 * value for "none" may have become `undefined`.
 */
export function noteGivenSettings(component: pulumi.Resource, args: unknown): void {
  settingsOfComponents.set(component, readRecord(args)["settings"]);
}

/** The input that passes the unset filters of a bucket to `check`. It is never stored. */
export function unsetFiltersInput(args: unknown, opts: pulumi.ResourceOptions): pulumi.Inputs {
  const { parent } = opts;
  const settings =
    parent !== undefined && isDeclaredByComponent(opts)
      ? settingsOfComponents.get(parent)
      : readRecord(args)["settings"];
  // An output without a value stops every update, in `missing-outputs.ts`.
  const searches = searchLimits(
    { settings },
    { members: limits },
    (value, { isFilter }, isResolved) => isFilter === true && !isResolved && (value ?? null) === null,
  );
  if (searches.length === 0) return {};
  const filters = Promise.all(searches).then((found) =>
    found.flat().map(({ path, limit: { none } }): UnsetFilter => ({
      rule: Number(/\d+/.exec(path)),
      path,
      ...(none !== undefined && { none: JSON.stringify(none) }),
    })),
  );
  return { __unsetFilters: filters.then((found) => (found.length === 0 ? undefined : found)) };
}
