import { secretsWithin } from "./address-password";
import { isRecord, tryParseJson } from "../values";
import { isPath, isSecretName, isOrdinary } from "./secret-names";

/**
 * The secrets that a child process receives and may print when it fails: values of variables and flags whose names
 * suggest a secret, and passwords inside other values, such as URLs.
 */
export function givenSecrets(
  environment: Readonly<Record<string, string | undefined>>,
  command: readonly string[],
): string[] {
  const values = [
    ...Object.entries(environment).flatMap(([name, value = ""]) => secretsOf(name, value)),
    ...command.flatMap((argument, index) => secretsOfArgument(argument, command[index - 1] ?? "")),
  ];
  return values.filter((value) => !isOrdinary(value));
}

function secretsOf(name: string, value: string): string[] {
  const whole = isSecretName(name) && !isPath(value) ? [value] : [];
  return [...whole, ...secretsWithin(value), ...secretsOfJson(value)];
}

/** Handles `--admin-secret=x`, `--admin-secret x`, `ADMIN_SECRET=x` and URLs. */
function secretsOfArgument(argument: string, before: string): string[] {
  const [, name = "", value = ""] = /^-*([\w.-]+)=(.+)$/s.exec(argument) ?? [];
  const ofFlagBefore = before.startsWith("-") && !before.includes("=") ? secretsOf(before, argument) : [];
  return [...ofFlagBefore, ...secretsOf(name, value), ...secretsWithin(argument)];
}

/** Finds values with secret names in a JSON document. */
function secretsOfJson(text: string): string[] {
  if (!/^\s*[{[]/.test(text)) return [];
  return secretsIn("", tryParseJson(text));
}

function secretsIn(name: string, value: unknown): string[] {
  if (typeof value === "string") return secretsOf(name, value);
  if (Array.isArray(value)) return value.flatMap((entry) => secretsIn(name, entry));
  return isRecord(value) ? Object.entries(value).flatMap(([key, entry]) => secretsIn(key, entry)) : [];
}
