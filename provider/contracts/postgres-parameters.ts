// The parameters of `deployment-driver-postgres`. The driver and previews validate with the same rules.
import { quote } from "../util/quote";
import { isExtensionName, maxConnectionLimit } from "./extension/database-settings";
import { OutOfRange, type Rule, type Rules, oneOf } from "./fields/parameter-rules";
import { loginModes } from "./postgres-server";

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
  connectionLimit,
} satisfies Rules;
