import { X509Certificate } from "node:crypto";
import { readPemFile } from "../../provider/util/text-file";
import { isDriverName } from "../../provider/contracts/driver-name";
import { errorText } from "../../provider/util/error-text";

/** The variables that the driver was started with; an empty value counts as absent. */
export type Environment = Readonly<Record<string, string | undefined>>;

/** A missing or invalid environment variable. The driver exits with status 78. */
export class ConfigError extends Error {
  override readonly name = "ConfigError";

  constructor(
    readonly variable: string,
    reason: string,
  ) {
    super(`${variable}: ${reason}`);
  }
}

/** The value of a variable, or undefined if it is absent or empty. */
export function optional(env: Environment, name: string): string | undefined {
  const value = env[name];
  return value === "" ? undefined : value;
}

/**
 * @param hint - tells the user what to set.
 * @throws ConfigError if the variable is absent.
 */
export function required(env: Environment, name: string, hint: string): string {
  const value = optional(env, name);
  if (value === undefined) {
    throw new ConfigError(name, `is not set; ${hint}`);
  }
  return value;
}

/** @throws ConfigError if the value is not one of `allowed`. */
export function choice<const T extends string>(
  env: Environment,
  name: string,
  allowed: readonly T[],
  fallback: NoInfer<T>,
): T {
  const value = optional(env, name);
  if (value === undefined) {
    return fallback;
  }
  const found = allowed.find((word) => word === value);
  if (found === undefined) {
    throw new ConfigError(name, `"${value}" is not one of ${allowed.join(", ")}`);
  }
  return found;
}

/** The driver's name, which is recorded on its resources. @throws ConfigError unless it is a domain name. */
export function driverName(env: Environment, variable: string, fallback: string): string {
  const name = optional(env, variable) ?? fallback;
  if (!isDriverName(name)) {
    throw new ConfigError(
      variable,
      `"${name}" is not a domain name of at most 63 letters, digits, dashes and dots`,
    );
  }
  return name;
}

/**
 * The text of a file of certificates, or undefined if the variable is absent.
 *
 * @throws ConfigError if the file cannot be read or holds none.
 */
export function certificateAuthorities(env: Environment, variable: string): string | undefined {
  const file = optional(env, variable);
  if (file === undefined) {
    return undefined;
  }
  try {
    const pem = readPemFile(file);
    new X509Certificate(pem);
    return pem;
  } catch (error) {
    throw new ConfigError(
      variable,
      `"${file}" is not a readable file of PEM certificates (${errorText(error)})`,
    );
  }
}
