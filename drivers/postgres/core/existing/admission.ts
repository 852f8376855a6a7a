// Finds the reasons why an application that works as the existing role would fail with a login that only acts as it.
import { warnCaller } from "../../../common/calls/call-warnings";
import { quote, shorten } from "../../../common/text";
import type { Connections } from "../connections";
import { MAX_WARNING } from "../grant-warnings";
import { useShortLockTimeout } from "../reassign";
import { kindOf, reasonOf } from "../server-error";
import { textIn } from "../session";
import type { Pair } from "./allowed-pairs";
import { refused } from "./refusals";

/** `invalid_authorization_specification` */
const NOT_ADMITTED = "28000";

/** The fields of `pg_hba.conf` give these words a meaning, unless they are quoted. */
const KEYWORDS = /^(all|sameuser|samerole|samegroup|replication)$/;

/**
 * Compares how `pg_hba.conf` treats the login and the role at the driver's address. It sends no password.
 *
 * @throws DriverError `failed-precondition` if only the role is asked for a password.
 */
export async function requireAdmitted(server: Connections, pair: Pair, login: string): Promise<void> {
  const attempt = async (user: string) => {
    const { wasAsked, error, state } = await server.tryLogin(pair.database, user);
    if (wasAsked) return "asked";
    if (state === NOT_ADMITTED) return "rejected";
    if (error !== undefined && ["unavailable", "resource-exhausted"].includes(kindOf(error))) throw error;
    return "trusted";
  };
  if ((await attempt(login)) !== "rejected") return;
  const member = `+${hbaName(pair.role)}`;
  const advice =
    `in pg_hba.conf, write ${member} in place of the role's name, which also admits its members: ` +
    `\`host ${hbaName(pair.database)} ${member} <address> scram-sha-256\`. Then run \`SELECT pg_reload_conf()\``;
  if ((await attempt(pair.role)) === "asked")
    throw refused(`the server asks role ${quote(pair.role)} for a password, but rejects a new login`, advice);
  warnCaller(
    `login ${quote(login)} could not be tried, because the server rejects it from the driver's address. ` +
      `If the application is rejected too, then ${advice}`,
  );
}

/** Names the row policies that see the login's name where they saw the role's. A failure is only another warning. */
export async function sessionUserWarnings(server: Connections, { database, role }: Pair): Promise<string[]> {
  try {
    const rows = await server.connected(database, (inside) =>
      inside.transaction(async () => {
        // Reading a condition waits for a migration that has locked its table.
        await useShortLockTimeout(inside);
        return inside.query(
          `SELECT format('%I on %s', polname, polrelid::regclass) AS policy FROM pg_policy
          WHERE concat(pg_get_expr(polqual, polrelid), ' ', pg_get_expr(polwithcheck, polrelid)) ~* '\\msession_user\\M'
          ORDER BY 1`,
        );
      }),
    );
    if (rows.length === 0) return [];
    const warning =
      `session_user is the login's name and not ${quote(role)}, so a policy that uses it can hide rows or reject ` +
      `writes. Use current_user in these: ${rows.map((row) => textIn(row, "policy")).join(", ")}`;
    return [shorten(warning, MAX_WARNING)];
  } catch (error) {
    return [`it is unknown whether a policy uses session_user: ${reasonOf(error)}`];
  }
}

function hbaName(name: string): string {
  return /^\w[\w-]*$/.test(name) && !KEYWORDS.test(name) ? name : `"${name.replaceAll('"', '""')}"`;
}
