import type { Parameters } from "./secret-input";
import { sameValue } from "../util/values";

/**
 * Preserves the parent that a name was derived from, so that a rename with an alias changes nothing.
 *
 * @param olds Empty on create and during a replacement.
 */
export function keepParent(
  olds: { readonly name?: string; readonly parent?: string },
  inputs: { parent?: string },
): void {
  if (olds.name === undefined) return;
  if (olds.parent === undefined) delete inputs.parent;
  else inputs.parent = olds.parent;
}

/**
 * Preserves the values copied from a class while the class name is unchanged. Copied parameters can become
 * secret later, but never stop being secret.
 */
export function keepClassCopy<Inputs extends Parameters>(
  olds: Partial<Inputs>,
  inputs: Inputs,
  className: keyof Inputs,
  copied: readonly (keyof Inputs)[],
): void {
  if (olds[className] === undefined || olds[className] !== inputs[className]) return;
  const isSecretNow = inputs.secretParameters === true && sameValue(olds.parameters, inputs.parameters);
  for (const key of copied) {
    const value = olds[key];
    if (value === undefined) Reflect.deleteProperty(inputs, key);
    else inputs[key] = value;
  }
  if (olds.secretParameters === true || isSecretNow) inputs.secretParameters = true;
  else delete inputs.secretParameters;
}
