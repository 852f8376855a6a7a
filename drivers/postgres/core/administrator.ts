import { DriverError } from "../../common/driver-error";
import type { Session } from "./session";
import { identifiers, sql } from "./sql";

/** The first version with INHERIT and SET options on role memberships. */
const MEMBERSHIP_OPTIONS = 160_000;

/** The capabilities of the driver's own role. */
export interface Administrator {
  readonly superuser: boolean;
  readonly hasMembershipOptions: boolean;
}

export async function administratorOf(session: Session): Promise<Administrator> {
  const [row] = await session.query(
    "SELECT rolsuper, current_setting('server_version_num')::int AS version FROM pg_roles WHERE rolname = current_user",
  );
  return {
    superuser: row?.["rolsuper"] === true,
    hasMembershipOptions: Number(row?.["version"]) >= MEMBERSHIP_OPTIONS,
  };
}

/** A Secret has the same variables as the driver. A driver that inherits them would terminate its own sessions. */
export async function requireOtherRole(session: Session, role: string): Promise<void> {
  if ((await session.query("SELECT 1 WHERE session_user = $1", [role])).length === 0) return;
  throw new DriverError(
    "failed-precondition",
    "the driver is logged in as this account; set PGUSER, PGPASSWORD and PGDATABASE to those of the administrator",
  );
}

/** An administrator that is not a superuser must be a member of a role to create or reassign objects for it. */
export async function joinRoles(session: Session, roles: readonly string[]): Promise<void> {
  const { superuser, hasMembershipOptions } = await administratorOf(session);
  if (superuser) return;
  const grant = sql`GRANT ${identifiers(roles)} TO CURRENT_USER`;
  await session.query(hasMembershipOptions ? `${grant} WITH INHERIT TRUE, SET TRUE` : grant);
}
