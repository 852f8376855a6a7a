import { DriverError } from "../../../common/driver-error";
import { quote } from "../../../common/text";
import { holdingsOf } from "../catalog";
import { reassignOwned, releaseIn, type RoleRemoval } from "../reassign";
import type { Server } from "../server";
import type { Session } from "../session";
import { identifier, sql } from "../sql";
import { hasRightsOf } from "./facts";

/**
 * Gives a disabled login's objects to the role that it acts as, and drops it. A login owns what it has created after
 * `SET ROLE NONE`. One that has created nothing needs no connection to its database, which it may have closed.
 */
export async function dropIntoRole(
  server: Server,
  session: Session,
  removal: RoleRemoval,
  role: string,
): Promise<void> {
  const { oldOwner: login } = removal;
  const holdings = await holdingsOf(session, login.oid);
  const owning = holdings.find(({ owned }) => owned > 0);
  // The administrator has the role's rights only through the login. Without them, the login's functions would gain some.
  if (owning !== undefined && !(await hasRightsOf(session, login.name, role)))
    throw lostRole(login.name, role, owning.database);
  for (const { database, owned } of holdings) {
    // Shared objects, such as databases, can be reassigned from any database.
    if (database === undefined && owned > 0) await reassignOwned(session, login, role, [], "all");
    await releaseIn(server, session, removal, database ?? server.maintenanceDatabase, (inside, scope) =>
      reassignOwned(inside, login, role, [], scope),
    );
  }
  await session.query(sql`DROP ROLE ${identifier(login.name)}`);
}

function lostRole(login: string, role: string, database: string | undefined): DriverError {
  const place = database === undefined ? "any database" : `database ${quote(database)}`;
  return new DriverError(
    "failed-precondition",
    `the login is disabled, but it cannot be dropped, because it owns objects and is no longer a member of role ${quote(role)}`,
    {
      advice:
        `run \`${sql`GRANT ${identifier(role)} TO ${identifier(login)}`}\`. If that role was renamed or dropped, have a ` +
        `superuser run \`${sql`REASSIGN OWNED BY ${identifier(login)}`} TO <role>\` in ${place}. Then repeat the command`,
    },
  );
}
