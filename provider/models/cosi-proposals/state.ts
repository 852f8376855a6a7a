import { type KubernetesTarget, targetOutput } from "../../kubernetes/target";
import { stateFormat } from "../../pulumi/state-format";

/** The inputs that all resources of the two proposals share. */
export interface ModelInputs {
  kubernetes?: KubernetesTarget | null | undefined;
  /** `<organization>/<project>/<stack>`. */
  owner: string;
  /** Name of the API model, including its group. */
  model: string;
}

export interface ComponentInputs extends ModelInputs {
  /** The component's URN relative to the stack, written to the annotation `pulumi-cosi/resource`. */
  resource: string;
}

export const modelKeys = ["kubernetes", "owner", "model"] as const;
export const componentKeys = ["kubernetes", "owner", "resource", "model"] as const;

export interface WithDrift {
  /** Differences that the last refresh found. */
  drift?: string[] | null;
}

/** The outputs to store: each of `keys`, `null` if absent, and the overrides. An `undefined` override omits its key. */
export function storedOutputs<Outputs extends ModelInputs & WithDrift>(
  outputs: Outputs,
  keys: readonly (keyof Outputs)[],
  overrides: { [Key in keyof Outputs]?: Outputs[Key] | undefined } = {},
): Outputs {
  const all: Record<string, unknown> = {
    ...Object.fromEntries(keys.map((key) => [key, outputs[key] ?? null])),
    kubernetes: targetOutput(outputs.kubernetes),
    drift: outputs.drift ?? [],
    schemaVersion: stateFormat,
    ...overrides,
  };
  const stored: object = Object.fromEntries(Object.entries(all).filter(([, value]) => value !== undefined));
  return stored as Outputs;
}
