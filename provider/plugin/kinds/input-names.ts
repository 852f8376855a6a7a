import type { Properties } from "../properties";
import { deploymentProperties } from "../../contracts/traits";

/**
 * Inputs that can differ between a preview and its update: the records of a rotation and of an upgrade, the setting of an unknown key, and secret flags, which some
 * SDKs omit for unknown values. Saved plans ignore properties that start with two underscores.
 */
export const hiddenInputs = {
  __layoutsHavePrefix: "layoutsHavePrefix",
  __lineage: "lineage",
  __rotationSince: "rotationSince",
  __secretCommand: "secretCommand",
  __secretEndpoint: "secretEndpoint",
  __secretParameters: "secretParameters",
  __secretRegion: "secretRegion",
  __secretSettings: "secretSettings",
  __waitForPods: "waitForPods",
} as const satisfies Names;

/** Maps stored input names to the provider's names. */
export type Names = Readonly<Record<string, string>>;

export function toProviderNames(inputs: Properties, names: Names): Properties {
  return renamed(inputs, Object.entries(names));
}

export function toStateNames(inputs: Properties, names: Names): Properties {
  return renamed(
    inputs,
    Object.entries(names).map(([inState, own]) => [own, inState]),
  );
}

function renamed(inputs: Properties, names: readonly (readonly [from: string, to: string])[]): Properties {
  const result = { ...inputs };
  for (const [from, to] of names) {
    if (from in result) result[to] = result[from];
    Reflect.deleteProperty(result, from);
  }
  return result;
}

export function toDeploymentNames(inputs: readonly string[]): string[] {
  const names: Names = deploymentProperties;
  return inputs.map((input) => names[input] ?? input);
}
