import { isIPv4 } from "node:net";

export interface S3NameRules {
  /** @default 3 */
  readonly minLength?: number;
  /** @default 63 */
  readonly maxLength?: number;
  /** Ceph can be configured to allow them. @default false */
  readonly allowsUpperCase?: boolean;
  /** Garage allows them. @default false */
  readonly allowsAdjacentDots?: boolean;
}

/** Returns why a name violates the S3 bucket naming rules, or `undefined`. The text follows the input's name. */
export function s3NameProblem(name: string, rules: S3NameRules = {}): string | undefined {
  const rule = brokenRule(rules.allowsUpperCase === true ? name.toLowerCase() : name, rules);
  return rule === undefined ? undefined : `is ${JSON.stringify(name)}, but ${rule}`;
}

function brokenRule(name: string, rules: S3NameRules): string | undefined {
  const { minLength = 3, maxLength = 63, allowsAdjacentDots = false } = rules;
  if (name.length < minLength || name.length > maxLength) {
    return `must have ${minLength} to ${maxLength} characters, not ${name.length}`;
  }
  if (!/^[a-z0-9.-]*$/.test(name)) return 'must contain only lower-case letters, digits, "." and "-"';
  if (!/^[a-z0-9]/.test(name) || !/[a-z0-9]$/.test(name)) return "must start and end with a letter or digit";
  if (name.includes("..") && !allowsAdjacentDots) return "must not contain two dots in a row";
  return isIPv4(name) ? "must not be an IPv4 address" : undefined;
}
