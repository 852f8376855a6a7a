// The rights of the heir that takes a login's objects in its own database. It never gets more than the login had.
import { warnCaller } from "../../common/calls/call-warnings";
import { quote } from "../../common/text";
import { accountSettings } from "./account-parameters";
import { administratorOf } from "./administrator";
import { tryMembership, tryStatements } from "./attempts";
import { familyOf, relativesOf, replaceInFamily } from "./families";
import { ensureHeir, ownsTablesOrFunctions } from "./heirs";
import { grantMembership, heirPrivileges } from "./privileges";
import { reassignOwned, type RoleRemoval, type Scope } from "./reassign";
import { formatRecord, type AccountRecord } from "./record";
import { restrictHeir, tablesHiddenBy } from "./restrictions";
import { deploymentRoles } from "./role-names";
import { textIn, type Session } from "./session";
import { identifier, identifiers, literal, sql } from "./sql";
import { stableRoles } from "./stable-roles";

/**
 * The heir gets read access, the stable role and the objects of the login's predecessors. The login's successors can
 * alter and drop its objects. So can `admin` accounts, unless that would restrict them. All of this holds after every
 * batch, because the application keeps running.
 */
export async function reassignToHeir(
  inside: Session,
  { oldOwner, record }: RoleRemoval,
  login: AccountRecord,
  scope: Scope,
): Promise<void> {
  const { admin, reader } = deploymentRoles(login.driver, login.deployment);
  const ofHeir = { ...record, family: familyOf(login), lineageId: login.lineageId };
  const heir = await ensureHeir(inside, "heir", ofHeir, oldOwner);
  const relatives = (await relativesOf(inside, oldOwner.name, login)).map(({ name }) => name);
  await removeMembers(inside, heir, [oldOwner.name, admin, ...relatives]);
  await reassignOwned(inside, oldOwner, heir, [oldOwner.name, admin], scope);
  const { access = [] } = stableRoles(login);
  const { mode } = accountSettings(login.parameters);
  // An heir that only owns a large object needs no policies, which could keep it from `admin` accounts.
  const acts = await ownsTablesOrFunctions(inside, heir);
  const rights = (mode === "connect" ? [access] : [reader, acts ? access : []]).flat();
  if (rights.length > 0) await inside.query(sql`GRANT ${identifiers(rights)} TO ${identifier(heir)}`);
  await equipHeir(inside, login, heir);
  await restrictHeir(inside, oldOwner.name, heir, acts);
  await replaceInFamily(inside, oldOwner.name, login, heir);
  const [hidden] = await tablesHiddenBy(inside, heir, admin);
  if (hidden === undefined)
    await inside.query(grantMembership(await administratorOf(inside), { of: heir, member: admin }));
  if (scope === "batch") {
    // The views and functions that the login still owns may use the tables that it has lost.
    await tryMembership(inside, heir, oldOwner.name);
  } else if (hidden !== undefined) {
    const marked = formatRecord({ ...ofHeir, restricted: true });
    await inside.query(sql`COMMENT ON ROLE ${identifier(heir)} IS ${literal(marked)}`);
    warnCaller(
      `the objects of login ${quote(oldOwner.name)} now belong to the role ${quote(heir)}. admin logins cannot alter ` +
        `them, because that role's policies would then hide rows of ${quote(hidden)} from those logins too`,
    );
  }
}

/** Gives the heirs of a login's family what they need as owners. A release up to 0.11.0 may have created them. */
export async function equipFamily(inside: Session, name: string, login: AccountRecord): Promise<void> {
  for (const relative of await relativesOf(inside, name, login))
    if (relative.record.kind === "heir") await equipHeir(inside, login, relative.name);
}

/**
 * PostgreSQL does some work as an object's owner: it creates the sequence of a new serial column, refreshes a
 * materialized view through a temporary table, and looks a table up in its schema to check a foreign key.
 */
async function equipHeir(inside: Session, login: AccountRecord, heir: string): Promise<void> {
  if (accountSettings(login.parameters).mode !== "readwrite") return;
  const roles = deploymentRoles(login.driver, login.deployment);
  await tryStatements(inside, heirPrivileges(heir, login.deployment, roles));
  const schemas = await inside.query(
    `SELECT nspname::text AS name FROM pg_namespace n WHERE has_schema_privilege($2::name, oid, 'USAGE')
      AND NOT has_schema_privilege($1::name, oid, 'USAGE') AND nspname !~ '^pg_' AND EXISTS (SELECT FROM pg_class
        WHERE relnamespace = n.oid AND relowner = (SELECT oid FROM pg_roles WHERE rolname = $1::name))`,
    [heir, roles.writer],
  );
  for (const schema of schemas.map((row) => identifier(textIn(row, "name"))))
    await tryStatements(inside, [sql`GRANT USAGE ON SCHEMA ${schema} TO ${identifier(heir)}`]);
}

/** Undoes the memberships of an earlier batch. With them, lending the login's rights to the heir would form a cycle. */
async function removeMembers(inside: Session, heir: string, among: readonly string[]): Promise<void> {
  const rows = await inside.query(
    `SELECT DISTINCT m.rolname::text AS name FROM pg_auth_members JOIN pg_roles r ON r.oid = roleid
      JOIN pg_roles m ON m.oid = member WHERE r.rolname = $1 AND m.rolname = ANY ($2::name[])`,
    [heir, among],
  );
  const members = rows.map((row) => textIn(row, "name"));
  if (members.length > 0) await inside.query(sql`REVOKE ${identifier(heir)} FROM ${identifiers(members)}`);
}
