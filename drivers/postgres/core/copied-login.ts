// Ends a login on a copy of its server that has lost the role comments. Without the records, the driver cannot tell which
// roles and objects are its own, so it drops and reassigns nothing.
import { warnCaller } from "../../common/calls/call-warnings";
import { UnrecordedAccountError } from "../../common/calls/owner-guard";
import { DriverError } from "../../common/driver-error";
import { quote } from "../../common/text";
import { requireOtherRole } from "./administrator";
import { type FoundRole, findRole } from "./catalog";
import { changing } from "./changes";
import { disableStatements, terminateSessions } from "./login";
import type { Server } from "./server";
import { kindOf, reasonOf } from "./server-error";
import type { Session } from "./session";
import { identifier, sql } from "./sql";

/**
 * Disables a login that has no record, and terminates its sessions. Succeeds without a proof if that is already done.
 *
 * @param isProven - whether the caller has the login's password.
 * @returns false, without changing anything, if the server lacks the login or has its record.
 * @throws DriverError with the statements that disable the login, if the driver cannot.
 */
export function disableCopiedLogin(
  server: Server,
  driver: string,
  { bucketId: deployment, accountId: account }: { readonly bucketId: string; readonly accountId: string },
  isProven: () => Promise<boolean>,
): Promise<boolean> {
  return changing(server, driver, { verb: "revoke", deployment, account }, async (session) => {
    const role = await findRole(session, driver, account);
    if (role === undefined || role.hasRecord) return false;
    const sessions = await session.query("SELECT FROM pg_stat_activity WHERE usesysid = $1::oid", [role.oid]);
    if (role.canLogin || sessions.length > 0) {
      if (!(await isProven())) throw new UnrecordedAccountError(stepsFor(role));
      await requireOtherRole(session, role.name);
      await disable(server, session, role);
    }
    warnCaller(
      `login ${quote(role.name)} is disabled, but it remains on the server with its objects, because it has no ownership record there`,
    );
    return true;
  });
}

async function disable(server: Server, session: Session, role: FoundRole): Promise<void> {
  try {
    await server.unblock(session, session.query(sql`ALTER ROLE ${identifier(role.name)} NOLOGIN`));
    await terminateSessions(session, role.oid);
  } catch (error) {
    // The import that dropped the comments may also have dropped the administrator's memberships.
    if (kindOf(error) !== "permission-denied") throw error;
    const problem = `the administrator may not disable the login (${reasonOf(error)})`;
    throw new DriverError("failed-precondition", problem, {
      advice: `${stepsFor(role)}. Then repeat the command`,
      cause: error,
    });
  }
}

function stepsFor({ name }: FoundRole): string {
  return `have a superuser run \`${disableStatements(name)}\`, which keeps its tables`;
}
