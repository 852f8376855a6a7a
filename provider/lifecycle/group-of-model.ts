import type { KubernetesKind } from "../kubernetes/object";
import { CosiError } from "../util/errors";

/** A model with a configurable API group. Its stored name ends with the group. */
export interface GroupedModel<Kinds> {
  readonly modelNameOf: (group: string) => string;
  /** Returns `undefined` for the name of another model. */
  readonly groupOfModel: (modelName: string) => string | undefined;
  /** @throws CosiError for the name of another model. */
  readonly kindsOfModel: (modelName: string) => Kinds;
}

/** The kinds of version `v1alpha1` in a group, keyed by their names with a lower-case first letter. */
export function kindsIn<Name extends string>(
  group: string,
  names: readonly Name[],
): { readonly group: string; readonly apiVersion: string } & Readonly<
  Record<Uncapitalize<Name>, KubernetesKind>
> {
  const apiVersion = `${group}/v1alpha1`;
  const kinds = names.map((kind) => [
    kind.charAt(0).toLowerCase() + kind.slice(1),
    { apiVersion, kind, plural: kind.toLowerCase() + (kind.endsWith("s") ? "es" : "s") },
  ]);
  return { group, apiVersion, ...(Object.fromEntries(kinds) as Record<Uncapitalize<Name>, KubernetesKind>) };
}

/** @param prefix For example `deployment-v1alpha1:`. */
export function groupedModel<Kinds>(prefix: string, kindsOf: (group: string) => Kinds): GroupedModel<Kinds> {
  const groupOfModel = (modelName: string): string | undefined =>
    modelName.startsWith(prefix) ? modelName.slice(prefix.length) : undefined;
  return {
    modelNameOf: (group) => `${prefix}${group}`,
    groupOfModel,
    kindsOfModel: (modelName) => {
      const group = groupOfModel(modelName);
      if (group !== undefined) return kindsOf(group);
      throw new CosiError(
        "UnsupportedState",
        `The API model ${modelName} does not match ${prefix}<group>. Install the version of pulumi-cosi that ` +
          "wrote the state.",
      );
    },
  };
}
