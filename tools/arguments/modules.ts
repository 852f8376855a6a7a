import { descriptors } from "../../provider/models/descriptors";

/** A module's entry point and the output file for its argument types. */
export interface DescribedModule {
  /** The entry point, relative to the repository. */
  readonly entry: string;
  readonly file: string;
}

const models = ["app", ...descriptors.map(({ module }) => module)];

/** Each module has a separate file, so a program loads only the descriptions that it needs. */
export const describedModules: readonly DescribedModule[] = [
  { entry: "core.ts", file: "provider/pulumi/inputs/argument-types.json" },
  ...models.map((model) => ({
    entry: `components/${model}/index.ts`,
    file: `components/${model}/argument-types.json`,
  })),
];
