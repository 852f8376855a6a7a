import type * as pulumi from "@pulumi/pulumi";
import { ProblemError, quoted } from "./validation";

/** An `ignoreChanges` entry, such as `labels.team`. */
export interface IgnoredArgument {
  readonly argument: string;
  /** `.team`; empty for the argument as a whole. */
  readonly subpath: string;
}

/** The properties of a child resource that each component argument maps to. */
export type ArgumentPaths = Readonly<Record<string, readonly string[]>>;

/**
 * Parses a component's `ignoreChanges` option, which Pulumi does not pass on to children.
 *
 * @param possible The arguments that are updated in place. Any other is rejected, as it could not be ignored.
 */
export function ignoredArguments(
  opts: pulumi.ComponentResourceOptions | undefined,
  possible: readonly string[],
): IgnoredArgument[] {
  const known = [...possible].sort();
  return (opts?.ignoreChanges ?? []).map((path) => {
    const [argument = ""] = /^\w+/.exec(path) ?? [];
    if (known.includes(argument)) return { argument, subpath: path.slice(argument.length) };
    throw new ProblemError(
      `ignoreChanges has ${JSON.stringify(path)}, but this component can only ignore ${quoted(known)}. ` +
        "Remove the entry and keep the old value in the program.",
    );
  });
}

/** Translates the component's `ignoreChanges` option for a child resource. */
export function ignoreChangesFor(
  { ignored }: { readonly ignored: readonly IgnoredArgument[] },
  paths: ArgumentPaths,
): Pick<pulumi.CustomResourceOptions, "ignoreChanges"> {
  const ignoreChanges = ignored.flatMap(({ argument, subpath }) =>
    (paths[argument] ?? []).map((property) => `${property}${subpath}`),
  );
  return ignoreChanges.length === 0 ? {} : { ignoreChanges };
}

/** Maps arguments to child properties of the same name. */
export function sameNames(...names: readonly string[]): ArgumentPaths {
  return Object.fromEntries(names.map((name) => [name, [name]]));
}
