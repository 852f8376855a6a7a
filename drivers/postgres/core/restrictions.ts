// Carries the restrictions that were put on a login outside the driver over to the login that replaces it.
import type { Succession } from "../../../provider/contracts/metadata";
import { DriverError } from "../../common/driver-error";
import { quote } from "../../common/text";
import { accountSettings } from "./account-parameters";
import { tryMembership } from "./attempts";
import { findRole, type Login } from "./catalog";
import { relativesOf } from "./families";
import { disableAdvice } from "./login";
import { useShortLockTimeout } from "./reassign";
import type { AccountRecord } from "./record";
import { allOf, deploymentRoles, groupOf } from "./role-names";
import { kindOf, reasonOf } from "./server-error";
import { textIn, type Session } from "./session";
import { identifier, identifiers, literal, sql } from "./sql";
import { stableRoles } from "./stable-roles";

/** One restriction to copy. */
interface Copy {
  readonly subject: string;
  readonly statement: string;
  /** What enables the administrator to run the statement. */
  readonly remedy: string;
}

/**
 * Runs in the transaction that creates `next`, so that it never exists without the restrictions.
 *
 * @returns what was copied, without values.
 * @throws DriverError `failed-precondition` if a restriction cannot be copied, `aborted` if a table is in use.
 */
export async function carryRestrictions(inside: Session, old: Login, next: Login): Promise<string[]> {
  const obstacle = await findObstacle(inside, old);
  if (obstacle !== undefined) throw stopped("failed-precondition", old, obstacle);
  // Policies apply to the role that a session runs as.
  const runsAs = ({ name, record }: Login) => stableRoles(record).session ?? name;
  const [from, to] = runsAs(old) === runsAs(next) ? [old.name, next.name] : [runsAs(old), runsAs(next)];
  // These memberships carry the old mode's rights. Only a login of the same family gets them.
  const relatives = (await relativesOf(inside, old.name, old.record)).map(({ name }) => name);
  const groups = await groupsOf(inside, from, to, [...sharedRoles(old.record), ...relatives]);
  const copies = [
    ...(await limitCopies(inside, old, next)),
    ...(await settingCopies(inside, old, next.name)),
    ...groups.filter(({ isShared }) => !isShared).map(({ name }) => membershipCopy(name, to)),
    ...(await policyCopies(inside, from, to)),
  ];
  await useShortLockTimeout(inside);
  for (const { subject, statement, remedy } of copies) {
    await inside.query(statement).catch((error: unknown) => {
      const kind = kindOf(error);
      if (kind === "unavailable") throw error;
      const problem = `its ${subject} cannot be copied (${reasonOf(error)})`;
      throw kind === "aborted"
        ? stopped(kind, old, `${problem}; retry when no long transaction uses it`)
        : stopped("failed-precondition", old, `${problem}; remove it, or ${remedy}`);
    });
  }
  // An `admin` account has a writer's groups only until that writer is revoked, and must hand them on to a later mode.
  if (accountSettings(next.record.parameters).mode === "admin")
    for (const { name, isShared } of groups)
      if (isShared && name !== stableRoles(old.record).access) await tryMembership(inside, name, to);
  return copies.map(({ subject }) => subject);
}

/**
 * Keeps a schedule from giving a working login to an application whose login an administrator has disabled. Any other
 * rotation is how the user asks for one. Runs in the transaction that writes the new login, also in a repeated grant.
 *
 * @returns a warning if it has disabled the new login.
 */
export async function carryDisabledLogin(
  inside: Session,
  next: AccountRecord,
  { cause, replaces }: Partial<Succession> = {},
): Promise<string[]> {
  if (cause !== "schedule" || replaces === undefined) return [];
  const old = await findRole(inside, next.driver, replaces);
  const { driver, deployment, leaving } = old?.record ?? {};
  // `leaving` marks a login that an interrupted revoke has disabled.
  if (old?.canLogin !== false || driver !== next.driver || deployment !== next.deployment || leaving)
    return [];
  await inside.query(sql`ALTER ROLE ${identifier(next.account)} NOLOGIN`);
  return [
    `login ${quote(next.account)} is disabled, like the login that it replaces. To enable it, run ` +
      `\`${sql`ALTER ROLE ${identifier(next.account)} LOGIN`}\`, or change rotation.trigger`,
  ];
}

/** The tables of `owner` in which it would lose rows if it had the restrictive policies of `role`. */
export async function tablesHiddenBy(inside: Session, role: string, owner: string): Promise<string[]> {
  const rows = await inside.query(
    `SELECT DISTINCT c.oid::regclass::text AS name FROM pg_policy p JOIN pg_class c ON c.oid = p.polrelid
      WHERE NOT p.polpermissive AND c.relrowsecurity AND c.relforcerowsecurity
      AND pg_has_role($2::name, c.relowner, 'USAGE') AND (
        SELECT bool_or(pg_has_role($1::name, oid, 'USAGE')) AND NOT bool_or(pg_has_role($2::name, oid, 'USAGE'))
        FROM pg_roles WHERE oid = ANY (p.polroles)) ORDER BY 1`,
    [role, owner],
  );
  return rows.map((row) => textIn(row, "name"));
}

/**
 * A view reads with its owner's policies, so an heir needs those of the login.
 *
 * @param withInherited - includes the restrictive policies of the login's groups, which the heir does not join.
 */
export async function restrictHeir(
  inside: Session,
  login: string,
  heir: string,
  withInherited: boolean,
): Promise<void> {
  for (const { statement, isAllowed } of await policyCopies(inside, login, heir, withInherited))
    if (isAllowed) await inside.query(statement);
}

function stopped(kind: "failed-precondition" | "aborted", { name }: Login, problem: string): DriverError {
  return new DriverError(
    kind,
    `the new login could get more access than the old one, because ${problem}. ${disableAdvice(name)}`,
  );
}

/** The roles that a login gets from its mode. */
function sharedRoles(record: AccountRecord): string[] {
  const { session } = stableRoles(record);
  return [
    ...allOf(deploymentRoles(record.driver, record.deployment)),
    ...(session === undefined ? [] : [session]),
  ];
}

/** Describes a restriction that no statement can copy. */
async function findObstacle(inside: Session, { name, record }: Login): Promise<string | undefined> {
  const group = groupOf(
    deploymentRoles(record.driver, record.deployment),
    accountSettings(record.parameters).mode,
  );
  const [row = {}] = await inside.query(
    `SELECT pg_has_role(r.oid, $2::name, 'USAGE') AS member,
      r.oid < (SELECT oid FROM pg_roles WHERE rolname = $2::name) AND NOT EXISTS (SELECT FROM pg_stat_user_tables
        WHERE relid NOT IN (SELECT objid FROM pg_depend WHERE deptype = 'e')) AS recreated,
      (SELECT min(format('%I on %s', polname, polrelid::regclass)) FROM pg_policy WHERE strpos(
        concat(pg_get_expr(polqual, polrelid), pg_get_expr(polwithcheck, polrelid)), quote_literal(rolname)) > 0) AS policy,
      (SELECT min(datname::text) FROM pg_shdepend JOIN pg_database d ON d.oid = dbid
        WHERE refobjid = r.oid AND deptype = 'r' AND datname <> current_database()) AS database
      FROM pg_roles r WHERE rolname = $1`,
    [name, group ?? null],
  );
  const [policy, database] = [textIn(row, "policy"), textIn(row, "database")];
  // A lost database is recreated empty, with new roles that the old login has never had.
  if (group !== undefined && row["member"] !== true && row["recreated"] !== true)
    return `it no longer inherits from the role ${identifier(group).text}; restore that, and restrict it with policies`;
  if (policy !== "")
    return `the condition of policy ${policy} contains its name; name it in the policy's TO clause instead`;
  if (database !== "") return `a policy in database ${quote(database)} names it; remove it from that policy`;
  return undefined;
}

async function limitCopies(inside: Session, old: Login, next: Login): Promise<Copy[]> {
  const [row] = await inside.query("SELECT rolconnlimit FROM pg_roles WHERE rolname = $1", [old.name]);
  const limit = Number(row?.["rolconnlimit"]);
  const [before, after] = [old, next].map(({ record }) => accountSettings(record.parameters).connectionLimit);
  // A changed parameter takes precedence.
  if (limit < 0 || before !== after || limit >= (after ?? Infinity)) return [];
  const statement = sql`ALTER ROLE ${identifier(next.name)} CONNECTION LIMIT ${limit}`;
  return [{ subject: "connection limit", statement, remedy: "set the parameter connectionLimit" }];
}

/** The server stores these as lists of identifiers, and would take one literal for one element. */
const LIST_SETTINGS = /^(search_path|temp_tablespaces|(local|session)_preload_libraries)$/;

/** A default of `ALTER ROLE … SET` or `ALTER DATABASE … SET`. */
export interface Setting {
  /** Empty for all databases. */
  readonly database: string;
  readonly name: string;
  readonly value: string;
}

/** @param role - undefined for the settings that apply to all roles. */
export async function settingsOf(session: Session, role: string | undefined): Promise<Setting[]> {
  const rows = await session.query(
    `SELECT datname::text AS database, option_name AS name, option_value AS value
      FROM pg_db_role_setting s LEFT JOIN pg_roles r ON r.oid = setrole LEFT JOIN pg_database d ON d.oid = setdatabase,
      pg_options_to_table(setconfig) WHERE rolname IS NOT DISTINCT FROM $1::name`,
    [role ?? null],
  );
  return rows.map((row) => ({
    database: textIn(row, "database"),
    name: textIn(row, "name"),
    value: textIn(row, "value"),
  }));
}

export function settingCopy({ database, name, value }: Setting, to: string): Copy {
  const elements = [...value.matchAll(/"((?:[^"]|"")*)"|[^\s,]+/g)].map(
    ([plain, quoted]) => quoted?.replaceAll('""', '"') ?? plain.toLowerCase(),
  );
  const values = LIST_SETTINGS.test(name) && elements.length > 0 ? elements : [value];
  const statement = [
    sql`ALTER ROLE ${identifier(to)}`,
    database === "" ? "" : sql`IN DATABASE ${identifier(database)}`,
    sql`SET ${identifier(name)} TO`,
    values.map((element) => literal(element).text).join(", "),
  ].join(" ");
  const remedy = `let a superuser GRANT SET ON PARAMETER ${name} to the administrator`;
  return { subject: `setting ${name}`, statement, remedy };
}

async function settingCopies(inside: Session, { name, record }: Login, to: string): Promise<Copy[]> {
  const runsAs = stableRoles(record).session ?? deploymentRoles(record.driver, record.deployment).admin;
  return (await settingsOf(inside, name))
    .filter((setting) => setting.name !== "role" || setting.value !== runsAs)
    .map((setting) => settingCopy(setting, to));
}

/** The groups of `from` through which a policy applies, or that the setting `role` needs. `to` is in the shared ones. */
async function groupsOf(
  inside: Session,
  from: string,
  to: string,
  except: readonly string[],
): Promise<{ name: string; isShared: boolean }[]> {
  const rows = await inside.query(
    `SELECT DISTINCT g.rolname::text AS name, pg_has_role($2::name, g.oid, 'MEMBER') AS shared FROM pg_auth_members m
      JOIN pg_roles g ON g.oid = m.roleid JOIN pg_roles r ON r.oid = m.member
      WHERE r.rolname = $1 AND g.rolname <> ALL ($3::name[])
      AND EXISTS (SELECT FROM pg_roles t WHERE pg_has_role(g.oid, t.oid, 'MEMBER') AND t.rolname <> ALL ($3::name[])
        AND (EXISTS (SELECT FROM pg_policy WHERE t.oid = ANY (polroles))
          OR EXISTS (SELECT FROM pg_db_role_setting WHERE setrole = r.oid AND 'role=' || t.rolname = ANY (setconfig))))`,
    [from, to, except],
  );
  return rows.map((row) => ({ name: textIn(row, "name"), isShared: row["shared"] === true }));
}

function membershipCopy(group: string, to: string): Copy {
  return {
    subject: `membership in ${quote(group)}`,
    statement: sql`GRANT ${identifier(group)} TO ${identifier(to)}`,
    remedy: "grant that role to the administrator WITH ADMIN OPTION",
  };
}

/** @param withInherited - also copies the restrictive policies that apply to `from` through a role that `to` lacks. */
async function policyCopies(
  inside: Session,
  from: string,
  to: string,
  withInherited = false,
): Promise<(Copy & { isAllowed: boolean })[]> {
  const rows = await inside.query(
    `SELECT format('%I ON %I.%I', policyname, schemaname, tablename) AS policy, roles::text[],
      pg_has_role(tableowner, 'USAGE') AS allowed FROM pg_policies JOIN pg_tables USING (schemaname, tablename)
      WHERE $2::name <> ALL (roles) AND ($1::name = ANY (roles) OR $3 AND permissive = 'RESTRICTIVE' AND (
        SELECT bool_or(pg_has_role($1::name, oid, 'USAGE')) AND NOT bool_or(pg_has_role($2::name, oid, 'USAGE'))
        FROM pg_roles WHERE rolname = ANY (roles))) ORDER BY 1`,
    [from, to, withInherited],
  );
  return rows.map((row) => ({
    subject: `policy ${textIn(row, "policy")}`,
    statement: `ALTER POLICY ${textIn(row, "policy")} ${sql`TO ${identifiers([row["roles"], to].flat().map(String))}`}`,
    remedy: "give the table to a role that the administrator is a member of",
    isAllowed: row["allowed"] === true,
  }));
}
