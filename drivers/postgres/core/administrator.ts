import { DriverError } from "../../common/driver-error";
import { sqlStateOf } from "./server-error";
import { textIn, type Session } from "./session";
import { identifier, identifiers, literal, sql } from "./sql";

/** The first version with INHERIT and SET options on role memberships. */
const MEMBERSHIP_OPTIONS = 160_000;

/** The capabilities of the driver's own role. */
export interface Administrator {
  /** Statements name it, because `GRANT … TO CURRENT_USER` crashes a server with supautils before 3.2.3. */
  readonly name: string;
  readonly superuser: boolean;
  readonly hasMembershipOptions: boolean;
}

export async function administratorOf(session: Session): Promise<Administrator> {
  const [row] = await session.query(
    `SELECT rolname::text AS name, rolsuper, current_setting('server_version_num')::int AS version FROM pg_roles
      WHERE rolname = current_user`,
  );
  return {
    name: textIn(row ?? {}, "name"),
    superuser: row?.["rolsuper"] === true,
    hasMembershipOptions: Number(row?.["version"]) >= MEMBERSHIP_OPTIONS,
  };
}

/** A Secret has the same variables as the driver. A driver that inherits them would terminate its own sessions. */
export async function requireOtherRole(session: Session, role: string): Promise<void> {
  if ((await session.query("SELECT 1 WHERE session_user = $1", [role])).length === 0) return;
  throw new DriverError("failed-precondition", "the driver is logged in as this account", {
    advice: "set PGUSER, PGPASSWORD and PGDATABASE to those of the administrator",
  });
}

/** An administrator that is not a superuser must be a member of a role to create or reassign objects for it. */
export async function joinRoles(session: Session, roles: readonly string[]): Promise<void> {
  const administrator = await administratorOf(session);
  if (!administrator.superuser) await session.query(joinStatement(administrator, roles));
}

export function joinStatement(
  { name, hasMembershipOptions }: Administrator,
  roles: readonly string[],
): string {
  // From version 16, changing a role needs the admin option. Its creator gets it there, but not from `pg_upgrade`.
  const options = hasMembershipOptions ? "INHERIT TRUE, SET TRUE" : "ADMIN OPTION";
  return `${sql`GRANT ${identifiers(roles)} TO ${identifier(name)}`} WITH ${options}`;
}

/** Selects the driver's roles of which the administrator is a member without the admin option. */
function withoutAdminOption({ name }: Administrator): string {
  return sql`SELECT r.rolname::text AS role, a.rolname::text AS member FROM pg_auth_members m
    JOIN pg_roles r ON r.oid = m.roleid JOIN pg_roles a ON a.oid = m.member WHERE a.rolname = ${literal(name)}
    AND (r.rolname LIKE 'deployment-%' OR shobj_description(r.oid, 'pg_authid') LIKE '{_kind_:%')
    GROUP BY 1, 2 HAVING NOT bool_or(m.admin_option)`;
}

/** On version 15, adds the admin option that earlier releases left out. @returns false if that must be repeated. */
export async function addAdminOptions(session: Session): Promise<boolean> {
  const administrator = await administratorOf(session);
  if (administrator.superuser || administrator.hasMembershipOptions) return true;
  const roles = (await session.query(withoutAdminOption(administrator))).map((row) => textIn(row, "role"));
  try {
    if (roles.length > 0) await joinRoles(session, roles);
    return true;
  } catch (error) {
    // Another call may be changing one of the roles. This call does not need the option.
    if (sqlStateOf(error) === undefined) throw error;
    return false;
  }
}

/** The statement with which a superuser restores the admin options after an upgrade, if any is missing. */
export async function adminOptionRepair(session: Session): Promise<string | undefined> {
  const administrator = await administratorOf(session);
  if (administrator.superuser || !administrator.hasMembershipOptions) return undefined;
  const missing = withoutAdminOption(administrator);
  if ((await session.query(missing)).length === 0) return undefined;
  const grant = "EXECUTE format('GRANT %I TO %I WITH ADMIN OPTION', g.role, g.member)";
  return `DO $repair$ DECLARE g record; BEGIN FOR g IN ${missing} LOOP ${grant}; END LOOP; END $repair$`;
}
