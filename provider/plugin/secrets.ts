import { isRecord, isSecretOutput, mapValues, secretOutput } from "../util/values";

/** Wraps a value as a secret, unless it is one. */
export function secret(value: unknown): unknown {
  return value === undefined || isSecretOutput(value) ? value : secretOutput(value);
}

/** Marks every path of `value` as secret that is secret in `pattern`. */
function copySecrets(value: unknown, pattern: unknown): unknown {
  if (isSecretOutput(pattern)) return secret(value);
  if (isSecretOutput(value)) return value;
  if (Array.isArray(value)) {
    return Array.isArray(pattern) ? value.map((entry, index) => copySecrets(entry, pattern[index])) : value;
  }
  return isRecord(value) && isRecord(pattern) ? copyPropertySecrets(value, pattern) : value;
}

export function copyPropertySecrets(
  properties: Readonly<Record<string, unknown>>,
  pattern: Readonly<Record<string, unknown>>,
): Record<string, unknown> {
  return mapValues(properties, (value, key) => copySecrets(value, pattern[key]));
}

/** The entries of an object. If the object is secret, so is each entry. */
export function entriesOf(value: unknown): Record<string, unknown> | undefined {
  if (!isSecretOutput(value)) return isRecord(value) ? value : undefined;
  const inner = entriesOf(value.value);
  return inner === undefined ? undefined : mapValues(inner, secret);
}
