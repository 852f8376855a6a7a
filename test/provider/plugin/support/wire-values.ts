import * as pulumi from "@pulumi/pulumi";

/** Wraps a value as a secret in the engine's format. */
export function secret(value: unknown): Record<string, unknown> {
  return { [pulumi.runtime.specialSigKey]: pulumi.runtime.specialSecretSig, value };
}

/** The engine's placeholder for an unknown value. */
export const unknown: string = pulumi.runtime.unknownValue;
