import { DriverError } from "../../common/driver-error";
import { quote } from "../../common/text";
import { joinRoles } from "./administrator";
import { accessRolesOf } from "./catalog";
import { withoutHeirPrivileges } from "./privileges";
import { type HeirRecord, formatRecord, parseHeirRecord } from "./record";
import { deploymentRoles, heirName } from "./role-names";
import type { Server } from "./server";
import { sqlStateOf } from "./server-error";
import { type Session, textIn } from "./session";
import { identifier, literal, sql } from "./sql";

export interface RoleRef {
  readonly oid: string;
  readonly name: string;
}

/**
 * Finds or creates the heir, the role that inherits a dropped role's objects. Each dropped role has its own, so that
 * SECURITY DEFINER functions, views and index expressions gain no privileges from the change of owner.
 *
 * @param part - `heir` in the deployment's database, `rest` in others. Both appear in stored role names.
 */
export function ensureHeir(
  session: Session,
  part: "heir" | "rest",
  record: HeirRecord,
  oldOwner: RoleRef,
): Promise<string> {
  return ensureRole(session, heirName(part, record, oldOwner.oid), record);
}

/** Views, functions and foreign keys act with their owner's rights. */
export async function ownsTablesOrFunctions(inside: Session, role: string): Promise<boolean> {
  const rows = await inside.query(
    `SELECT FROM pg_roles r WHERE rolname = $1
      AND (EXISTS (SELECT FROM pg_class WHERE relowner = r.oid) OR EXISTS (SELECT FROM pg_proc WHERE proowner = r.oid))`,
    [role],
  );
  return rows.length > 0;
}

/** Finds or creates a role that cannot log in, and that {@link dropIdleHeirs} drops. */
export async function ensureRole(session: Session, name: string, record: HeirRecord): Promise<string> {
  const [existing] = await session.query(
    "SELECT shobj_description(oid, 'pg_authid') AS record FROM pg_roles WHERE rolname::text = $1::text",
    [name],
  );
  if (existing !== undefined) {
    const found = parseHeirRecord(textIn(existing, "record"));
    if (found?.driver === record.driver && found.deployment === record.deployment) return name;
    throw new DriverError(
      "failed-precondition",
      `the required role ${quote(name)} exists and was not created by this driver`,
    );
  }
  await session.query(sql`CREATE ROLE ${identifier(name)} NOLOGIN`);
  await session.query(sql`COMMENT ON ROLE ${identifier(name)} IS ${literal(formatRecord(record))}`);
  await joinRoles(session, [name]);
  return name;
}

/** Selects the dependencies that the driver gives the heir `r` of a `readwrite` login. They do not keep it. */
const OWN_PRIVILEGES = `r.rolname LIKE 'deployment-heir-%' AND (deptype = 'o' AND classid = 'pg_default_acl'::regclass
  OR deptype = 'a' AND classid IN ('pg_database'::regclass, 'pg_namespace'::regclass))`;

/** Something else depends on the role, or the administrator may not revoke a privilege. */
const STILL_NEEDED = ["2BP01", "42501"];

/**
 * Drops the heirs that no object refers to and that no account is a member of. The members of a family's heir do not
 * count, because they only need its objects. While one access is restricted, the stable roles of all are kept, so that
 * each access that returns can be told from the restricted one.
 *
 * @param isUsable - the deployment's database exists, so an heir's own privileges in it can be revoked.
 */
export async function dropIdleHeirs(
  server: Server,
  session: Session,
  driver: string,
  deployment: string,
  isUsable = false,
): Promise<void> {
  const references = "SELECT FROM pg_shdepend WHERE refclassid = 'pg_authid'::regclass AND refobjid = r.oid";
  const roles = await session.query(
    `SELECT rolname::text AS name, shobj_description(oid, 'pg_authid') AS record, EXISTS (${references}) AS "hasPrivileges"
      FROM pg_roles r WHERE shobj_description(oid, 'pg_authid') LIKE '{"kind":"heir"%'
      AND NOT EXISTS (${references} AND NOT (${OWN_PRIVILEGES}))
      AND (shobj_description(oid, 'pg_authid') LIKE '%"family":%' OR NOT EXISTS (SELECT FROM pg_auth_members
        WHERE roleid = r.oid AND shobj_description(member, 'pg_authid') LIKE '{"kind":"account"%'))`,
  );
  const stable = roles.length === 0 ? [] : await accessRolesOf(session, driver, deployment);
  const kept = stable.some(({ mayBeRestricted }) => mayBeRestricted) ? stable.map(({ name }) => name) : [];
  for (const role of roles.filter((row) => !kept.includes(textIn(row, "name")))) {
    const record = parseHeirRecord(textIn(role, "record"));
    if (record?.driver !== driver || record.deployment !== deployment) continue;
    const name = textIn(role, "name");
    if (role["hasPrivileges"] !== true)
      await server.unblock(session, session.query(sql`DROP ROLE IF EXISTS ${identifier(name)}`));
    else if (isUsable)
      await server.connected(deployment, (inside) =>
        server.unblock(inside, dropWithPrivileges(inside, name, record), session),
      );
  }
}

/** Not `DROP OWNED`, which would also drop an object that the heir has got meanwhile. Such an heir is kept. */
async function dropWithPrivileges(
  inside: Session,
  name: string,
  { driver, deployment }: HeirRecord,
): Promise<void> {
  const heir = identifier(name);
  const schemas = await inside.query(
    "SELECT DISTINCT nspname::text AS name FROM pg_namespace, aclexplode(nspacl) WHERE pg_get_userbyid(grantee) = $1",
    [name],
  );
  const statements = [
    ...withoutHeirPrivileges(name, deployment, deploymentRoles(driver, deployment)),
    ...schemas.map((row) => sql`REVOKE USAGE ON SCHEMA ${identifier(textIn(row, "name"))} FROM ${heir}`),
    sql`DROP ROLE ${heir}`,
  ];
  // One message is one transaction.
  await inside.query(statements.join("; ")).catch((error: unknown) => {
    if (!STILL_NEEDED.includes(sqlStateOf(error) ?? "")) throw error;
  });
}
