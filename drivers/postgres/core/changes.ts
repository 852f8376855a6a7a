import { OwnerGuard } from "../../common/calls/owner-guard";
import { DriverError } from "../../common/driver-error";
import { addAdminOptions, adminOptionRepair } from "./administrator";
import { findDeployment, findRole } from "./catalog";
import { administratorRepair } from "./memberships";
import type { Server } from "./server";
import { kindOf, reasonOf } from "./server-error";
import type { Session } from "./session";

/** The objects that a call changes. */
export type Change =
  | { readonly verb: "create" | "update" | "delete"; readonly deployment: string }
  | { readonly verb: "grant" | "revoke"; readonly deployment: string; readonly account: string };

/**
 * Runs a change under the locks of its deployment and account, after it has passed the call's {@link OwnerGuard}. No
 * other code takes these locks.
 */
export function changing<T>(
  server: Server,
  driver: string,
  change: Change,
  task: (session: Session) => Promise<T>,
): Promise<T> {
  const { deployment } = change;
  const guard = OwnerGuard.current();
  const keys = [`deployment ${deployment}`, ...("account" in change ? [`account ${change.account}`] : [])];
  return server.locked(keys, async (session) => {
    // A create or grant rejects a taken name itself. An account can be revoked whoever has its deployment now.
    if (change.verb === "revoke") {
      const { account } = change;
      await guard.require("account", account, async () => {
        return (await findRole(session, driver, account))?.record?.owner;
      });
    } else if (change.verb !== "create") {
      await guard.require("bucket", deployment, async () => {
        const { role } = await findDeployment(session, driver, deployment);
        return role?.record?.owner;
      });
    }
    return server.crashes.run([change.verb, ...keys].join(), session, async () => {
      server.hasAdminOptions ||= await addAdminOptions(session);
      return task(session).catch((error: unknown) => explainUpgrade(session, driver, deployment, error));
    });
  });
}

/** Runs only after a denial, because the administrators of some hosted servers need no admin option. */
async function explainUpgrade(
  session: Session,
  driver: string,
  deployment: string,
  error: unknown,
): Promise<never> {
  if (kindOf(error) !== "permission-denied") throw error;
  const rejoin = await administratorRepair(session, driver, deployment);
  const repair = rejoin ?? (await adminOptionRepair(session));
  if (repair === undefined) throw error;
  const cause =
    rejoin === undefined
      ? "lacks the admin option on roles that it created before an upgrade from PostgreSQL 15"
      : "is no member of this database's roles, as after an import or a change of the administrator";
  throw new DriverError(
    "permission-denied",
    `${reasonOf(error)}; the administrator ${cause}. Have a superuser run \`${repair}\``,
    { cause: error },
  );
}
