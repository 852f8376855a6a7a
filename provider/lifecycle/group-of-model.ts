import { CosiError } from "../util/errors";

/** A model with a configurable API group. Its stored name ends with the group. */
export interface GroupedModel<Kinds> {
  readonly modelNameOf: (group: string) => string;
  /** Returns `undefined` for the name of another model. */
  readonly groupOfModel: (modelName: string) => string | undefined;
  /** @throws CosiError for the name of another model. */
  readonly kindsOfModel: (modelName: string) => Kinds;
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
