// The parameters of `deployment-driver-postgres`. The driver and previews validate with the same rules.
import { quote } from "../util/quote";
import { isExtensionName, isSystemDatabase, maxConnectionLimit } from "./extension/database-settings";
import { OutOfRange, type Rule, type Rules, oneOf } from "./fields/parameter-rules";
import { loginModes } from "./postgres-server";

/** NAMEDATALEN - 1. The server silently truncates longer names. Requests have the same limit in characters. */
const MAX_NAME_LENGTH = 63;

/** Invalid as role names, even when quoted. */
const RESERVED_ROLES: readonly string[] = ["public", "none"];

/** Completes a sentence that starts with the name's field. Undefined for a valid name. */
export function databaseNameProblem(name: string, maintenanceDatabase?: string): string | undefined {
  const isReserved = isSystemDatabase(name) || name === maintenanceDatabase;
  return nameProblem(name) ?? (isReserved ? "is reserved for a system database" : undefined);
}

/** Like {@link databaseNameProblem}. */
export function roleNameProblem(name: string): string | undefined {
  const isReserved = RESERVED_ROLES.includes(name) || name.startsWith("pg_");
  return nameProblem(name) ?? (isReserved ? "is reserved by PostgreSQL" : undefined);
}

function nameProblem(name: string): string | undefined {
  if (name === "") return "is empty";
  if (name.length > MAX_NAME_LENGTH) return `has ${name.length} characters, ${MAX_NAME_LENGTH} are allowed`;
  const bytes = Buffer.byteLength(name);
  if (bytes > MAX_NAME_LENGTH) return `has ${bytes} bytes, but PostgreSQL allows ${MAX_NAME_LENGTH}`;
  return /\p{Cc}/u.test(name) ? "has a control character" : undefined;
}

/** The grant parameter that names the role for a login to act as, in a database that the driver did not create. */
export const existingRoleParameter = "existingRole";

/** The given keys that have no meaning beside {@link existingRoleParameter}, because the role decides the rights. */
export function existingRoleConflicts(parameters: Readonly<Record<string, unknown>>): string[] {
  return ["mode", "stableRole", "onRevoke"].filter((key) => parameters[key] !== undefined);
}

const connectionLimit: Rule = (value) => {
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

const roleName: Rule = (value) => {
  const problem = roleNameProblem(value);
  return problem === undefined ? undefined : `the name ${problem}`;
};

/** The keys of a create and of a delete's context. */
export const DEPLOYMENT_RULES = {
  onDelete: oneOf("refuse-tables", "drop"),
  connectionLimit,
  encoding: word("an encoding"),
  locale: word("a locale"),
  icuLocale: word("a locale"),
  extensions: extensionList,
  ownsDatabase: oneOf("true", "false"),
} satisfies Rules;

/** The keys of a grant and of a revoke's context. */
export const ACCOUNT_RULES = {
  mode: oneOf(...loginModes),
  onRevoke: oneOf("reassign", "refuse"),
  stableRole: oneOf("true", "false"),
  [existingRoleParameter]: roleName,
  connectionLimit,
} satisfies Rules;
