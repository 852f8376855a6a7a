// A login has all rights of its existing role. So the driver's operator, and not its callers, chooses the roles.
import { ConfigError } from "../../../common/environment";

/** An existing database, and a role that logins may act as in it. */
export interface Pair {
  readonly database: string;
  readonly role: string;
}

export type AllowedPairs = readonly Pair[] | "all";

/**
 * @param text - `*`, or comma-separated entries in the format of {@link formatPair}.
 * @throws ConfigError
 */
export function parsePairs(variable: string, text: string): AllowedPairs {
  if (text.trim() === "*") return "all";
  return text.split(",").map((entry) => {
    const [database, role, ...rest] = entry.split(":").map((name) => decode(name.trim()));
    if (database && role && rest.length === 0) return { database, role };
    throw new ConfigError(variable, `"${entry}" is not a pair of the form database:role`);
  });
}

export function formatPair({ database, role }: Pair): string {
  return [database, role].map(encodeURIComponent).join(":");
}

export function isAllowed(allowed: AllowedPairs, { database, role }: Pair): boolean {
  return allowed === "all" || allowed.some((pair) => pair.database === database && pair.role === role);
}

/** Empty for a malformed escape. */
function decode(name: string): string {
  try {
    return decodeURIComponent(name);
  } catch {
    return "";
  }
}
