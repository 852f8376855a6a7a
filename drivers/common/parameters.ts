import { DriverError } from "./driver-error";
import { quote } from "./text";

export type Parameters = ReadonlyMap<string, string>;

/** Why a well-formed value cannot be served. */
export class OutOfRange {
  constructor(readonly reason: string) {}
}

/** Validates one parameter. Returns the problem, or undefined for a valid value. */
export type Rule = (value: string) => string | OutOfRange | undefined;

/** Rules by parameter key. */
export type Rules = Readonly<Record<string, Rule>>;

export const oneOf =
  (...allowed: string[]): Rule =>
  (value) =>
    allowed.includes(value) ? undefined : `${quote(value)} is not one of ${allowed.join(", ")}`;

/**
 * Checks each key and value.
 *
 * @throws DriverError naming field, key and reason: `out-of-range` where the rule says so, else `invalid-argument`.
 */
export function checkParameters(field: string, parameters: Parameters, rules: Rules): void {
  for (const [key, value] of parameters) {
    const rule = Object.hasOwn(rules, key) ? rules[key] : undefined;
    // Never echo the value of an unknown key, which may be a secret.
    const wrong =
      rule === undefined
        ? `unknown parameter; supported keys are ${Object.keys(rules).join(", ")}`
        : rule(value);
    if (wrong === undefined) continue;
    const [kind, reason] =
      wrong instanceof OutOfRange
        ? (["out-of-range", wrong.reason] as const)
        : (["invalid-argument", wrong] as const);
    throw new DriverError(kind, `${field}: key ${quote(key)}: ${reason}`);
  }
}

/** Formats parameters in a stable order: `region=eu-1 versioning=true`. */
export function formatParameters(parameters: Parameters): string {
  return [...parameters]
    .map(([key, value]) => `${key}=${value}`)
    .sort()
    .join(" ");
}
