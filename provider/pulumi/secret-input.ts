import * as pulumi from "@pulumi/pulumi";
import { resolveInput, unknownOutput } from "./derive";
import { secretValues } from "../util/values";
import type { RunContext } from "../run/context";

/**
 * Records whether an input contains a secret, since providers receive plain values. Returns `undefined` instead
 * of false so that nothing is stored.
 */
export async function isSecretInput(value: unknown): Promise<true | undefined> {
  if (typeof value !== "object") return undefined;
  return (await resolveInput(value)).isSecret ? true : undefined;
}

/**
 * Like {@link isSecretInput}, for a flag inside a visible input, which a saved plan compares. An unknown value can turn
 * out to be secret, so its flag is unknown too.
 */
export function secretFlag(input: object | undefined): Promise<true | undefined> {
  const flag = resolveInput([input]).then(({ value, isSecret }) =>
    isSecret ? true : value === undefined ? unknownOutput() : undefined,
  );
  // The SDK resolves an output inside a promise.
  return flag as Promise<true | undefined>;
}

/** Parameters, and whether any of them is secret. */
export interface Parameters {
  parameters?: Record<string, string>;
  secretParameters?: boolean;
}

/** Adds the values of secret parameters to the secret mask. */
export function maskParameters(ctx: RunContext, inputs: Parameters): void {
  if (inputs.secretParameters !== true) return;
  for (const value of Object.values(inputs.parameters ?? {})) ctx.log.secrets.remember(value);
}

/**
 * Marks secret parameters explicitly. Pulumi infers secrecy from the program, which may no longer contain values
 * that were copied from a class.
 *
 * @param program For `check`. The program's own parameters keep their marks. Otherwise one unknown value that turns out to
 * be secret would make the others secret too, which a saved plan rejects.
 */
export function withSecretParameters<T extends Parameters>(properties: T, program?: Parameters): T {
  const { parameters, secretParameters } = properties;
  if (parameters === undefined || secretParameters !== true || parameters === program?.parameters)
    return properties;
  return { ...properties, parameters: secretValues(parameters) };
}

/**
 * The inputs of an access for its argument `existingAccount`. A secret with one unknown value is wholly unknown, so
 * `waitForPods` is also passed on its own, where a preview can read it.
 */
export function existingAccountInputs(given: { readonly waitForPods?: unknown } | null | undefined) {
  return given === undefined
    ? {}
    : { existingAccount: pulumi.secret(given), waitForPods: given?.waitForPods };
}
