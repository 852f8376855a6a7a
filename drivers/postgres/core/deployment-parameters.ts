import { isExtensionName, maxConnectionLimit } from "../../../provider/contracts/extension/database-settings";
import {
  OutOfRange,
  type Parameters,
  type Rule,
  type Rules,
  checkParameters,
  oneOf,
} from "../../common/parameters";
import { quote } from "../../common/text";

export const connectionLimit: Rule = (value) => {
  if (!/^-?\d{1,20}$/.test(value)) return `${quote(value)} is not a whole number`;
  const number = Number(value);
  return number >= 1 && number <= maxConnectionLimit
    ? undefined
    : new OutOfRange(`${value} is not from 1 to ${maxConnectionLimit}`);
};

/** A name that the server validates. The pattern makes it safe to echo. */
const word =
  (what: string): Rule =>
  (value) =>
    /^[A-Za-z0-9][A-Za-z0-9._@-]{0,62}$/.test(value)
      ? undefined
      : `${quote(value)} is not the name of ${what}`;

const extensionList: Rule = (value) =>
  value.split(",").every(isExtensionName)
    ? undefined
    : `${quote(value)} is not a comma-separated list of extension names`;

/** The keys of a create and of a delete's context. */
const RULES = {
  onDelete: oneOf("refuse-tables", "drop"),
  connectionLimit,
  encoding: word("an encoding"),
  locale: word("a locale"),
  icuLocale: word("a locale"),
  extensions: extensionList,
} satisfies Rules;

/** @throws DriverError naming field, key and reason: `out-of-range` for a number beyond its limits, else `invalid-argument`. */
export function checkDeploymentParameters(field: string, parameters: Parameters): void {
  checkParameters(field, parameters, RULES);
}

export interface DeploymentSettings {
  readonly dropsTables: boolean;
  readonly connectionLimit: number | undefined;
  readonly encoding: string;
  readonly locale: string | undefined;
  readonly icuLocale: string | undefined;
  readonly extensions: readonly string[];
}

export function deploymentSettings(parameters: Parameters): DeploymentSettings {
  const value = (key: keyof typeof RULES) => parameters.get(key);
  const limit = value("connectionLimit");
  return {
    dropsTables: value("onDelete") === "drop",
    connectionLimit: limit === undefined ? undefined : Number(limit),
    encoding: value("encoding") ?? "UTF8",
    locale: value("locale"),
    icuLocale: value("icuLocale"),
    extensions: [...new Set(value("extensions")?.split(",") ?? [])],
  };
}

/** Replaces the keys with their values in `from`, and removes those that it lacks. */
export function withParameters(
  parameters: Parameters,
  from: Parameters,
  keys: readonly string[],
): Parameters {
  const kept = [...parameters].filter(([key]) => !keys.includes(key));
  return new Map([...kept, ...[...from].filter(([key]) => keys.includes(key))]);
}
