// Finds the role memberships that the driver has granted and the server no longer has. An import into another server can
// drop all of them. Each login still authenticates there, but is denied.
import { lineageIdFormat } from "../../../provider/contracts/metadata";
import { quote } from "../../common/text";
import { accountSettings } from "./account-parameters";
import { type Administrator, administratorOf, joinStatement } from "./administrator";
import { findRole, type Login } from "./catalog";
import { familyOf } from "./families";
import { upgradeSteps } from "./missing-records";
import { declaresOwnership } from "./ownership";
import { grantMembership } from "./privileges";
import { type AccountRecord, type HeirRecord, parseAccountRecord, parseHeirRecord } from "./record";
import { allOf, deploymentRoles, groupOf, isDeploymentRole, rolesOfMode } from "./role-names";
import { type Session, textIn } from "./session";
import { identifier, sql } from "./sql";
import { stableRoles } from "./stable-roles";

/** An error is sent in a header. The next attempt names the rest. */
const MAX_NAMED = 50;

interface Link {
  readonly of: string;
  readonly member: string;
  /** The member manages the role's objects, but must not run as the role. */
  readonly onlyInherits?: boolean;
}

interface RecordedRole {
  readonly name: string;
  readonly record: AccountRecord | HeirRecord;
}

/** Describes each lost link in the chain from a login to the roles that have its privileges. */
export async function describeLostMemberships(session: Session, login: Login): Promise<string[]> {
  return (await lostLinks(session, login)).map(({ of, member, statement }) => {
    const whose = member === login.name ? "" : ` of ${quote(member)}`;
    return `no membership${whose} in ${quote(of)} (a superuser restores it with \`${statement}\`)`;
  });
}

/**
 * Says how to restore the memberships of a login on another server than the one that issued it.
 *
 * @param isReplaced - the successor gets its own memberships, and needs only those between the deployment's roles.
 * @returns undefined if none is lost, or if the server has no record of the login.
 */
export async function explainLostMemberships(
  session: Session,
  driver: string,
  account: string,
  isReplaced: boolean,
): Promise<string | undefined> {
  const { name = account, record } = (await findRole(session, driver, account)) ?? {};
  if (record === undefined) return undefined;
  const lost = (await lostLinks(session, { name, record })).filter(
    ({ member }) => !isReplaced || isDeploymentRole(member),
  );
  if (lost.length === 0) return undefined;
  const rejoin = await administratorRepair(session, driver, record.deployment);
  const statements = [rejoin ?? [], lost.slice(0, MAX_NAMED).map(({ statement }) => statement)].flat();
  return (
    `login ${quote(name)} has lost role memberships on the new server, so it would be denied there. Its credentials ` +
    `are unchanged. Copy the memberships from the old server (${upgradeSteps}), or have a superuser run ` +
    `\`${statements.join("; ")}\`. Removing the access also works` +
    (rejoin === undefined
      ? ""
      : ", once the first of those statements has restored the administrator's memberships")
  );
}

/** The statement that returns the administrator to those roles of a deployment that it is no member of, if any. */
export async function administratorRepair(
  session: Session,
  driver: string,
  deployment: string,
): Promise<string | undefined> {
  const administrator = await administratorOf(session);
  if (administrator.superuser) return undefined;
  const recorded = (await recordedRoles(session, { driver, deployment })).map(({ name }) => name);
  const rows = await session.query(
    `SELECT rolname::text AS name FROM pg_roles r WHERE rolname::text = ANY ($1::text[]) AND rolname <> current_user
      AND NOT EXISTS (SELECT FROM pg_auth_members WHERE roleid = r.oid AND pg_get_userbyid(member) = current_user)
      ORDER BY 1 LIMIT $2`,
    [[...allOf(deploymentRoles(driver, deployment)), ...recorded], MAX_NAMED],
  );
  if (rows.length === 0) return undefined;
  const roles = rows.map((row) => textIn(row, "name"));
  // Only the creator of a role gets the admin option by itself.
  return joinStatement(administrator, roles) + (administrator.hasMembershipOptions ? ", ADMIN TRUE" : "");
}

/** A link must be direct. A detour through another access's role would end with that access. */
async function lostLinks(session: Session, login: Login): Promise<(Link & { statement: string })[]> {
  const links = chainOf(
    login,
    await recordedRoles(session, login.record),
    await declaresOwnership(session, login.record),
  );
  const rows = await session.query(
    `SELECT g.rolname::text AS of, r.rolname::text AS member FROM pg_auth_members m
      JOIN pg_roles g ON g.oid = m.roleid JOIN pg_roles r ON r.oid = m.member
      WHERE r.rolname::text = ANY ($1::text[]) AND pg_has_role(r.oid, g.oid, 'USAGE')`,
    [links.flatMap(({ of, member }) => [of, member])],
  );
  const has = (of: string, member: string) =>
    rows.some((row) => row["of"] === of && row["member"] === member);
  // After the import of an older state, a login with a lower number can be the later one.
  const lost = links.filter(({ of, member }) => !has(of, member) && !has(member, of));
  if (lost.length === 0) return [];
  const administrator = await administratorOf(session);
  return lost.map((link) => ({ ...link, statement: grantOf(link, administrator) }));
}

/** The memberships that a login's rights depend on, according to the records. */
function chainOf({ name, record }: Login, others: readonly RecordedRole[], ownsDatabase: boolean): Link[] {
  const { driver, deployment } = record;
  const { mode, existingRole } = accountSettings(record.parameters);
  const roles = deploymentRoles(driver, deployment);
  const { access, session } = mode === "admin" ? {} : stableRoles(record);
  const { included } = rolesOfMode(driver, deployment, mode);
  const pairs = [
    [existingRole, name],
    [session, name],
    [access, name],
    [access, session],
    [groupOf(roles, mode), session ?? name],
    ...included.map((role, index) => [role, included[index + 1]]),
  ];
  const owners = [
    ...others.filter(isManagedByAdmins).map((role) => role.name),
    ...(ownsDatabase ? [roles.owner] : []),
  ];
  const managed = mode === "admin" ? owners : [];
  return [
    ...pairs.flatMap(([of, member]) => (of === undefined || member === undefined ? [] : { of, member })),
    ...managed.map((of) => ({ of, member: roles.admin, onlyInherits: true })),
    ...others
      .filter((other) => precedes(other.record, record))
      .map(({ name: of }) => ({ of, member: name, onlyInherits: true })),
  ];
}

/** True for a login's predecessors and their heirs. The records give the order, because an import changes the OIDs. */
function precedes(other: RecordedRole["record"], login: AccountRecord): boolean {
  const numberOf = ({ lineageId = "" }: typeof other) => Number(lineageIdFormat.exec(lineageId)?.[2] ?? -1);
  // Releases up to 0.10.0 recorded no family, and made no login a member of another.
  const family = other.kind === "heir" ? familyOf(login) : login.family;
  return family !== undefined && familyOf(other) === family && numberOf(other) < numberOf(login);
}

/** True for the roles that own what `readwrite` logins and revoked logins have created. */
function isManagedByAdmins({ name, record }: RecordedRole): boolean {
  if (record.kind === "heir") return /^deployment-(heir|session)-/.test(name) && record.restricted !== true;
  const { mode, hasStableRole } = accountSettings(record.parameters);
  return mode === "readwrite" && !hasStableRole;
}

/** A deployment's logins, heirs and stable roles. */
async function recordedRoles(
  session: Session,
  { driver, deployment }: Pick<AccountRecord, "driver" | "deployment">,
): Promise<RecordedRole[]> {
  const rows = await session.query(
    `SELECT rolname::text AS name, shobj_description(oid, 'pg_authid') AS record FROM pg_roles
      WHERE shobj_description(oid, 'pg_authid') LIKE '{"kind":%' ORDER BY 1`,
  );
  return rows.flatMap((row) => {
    const record = parseAccountRecord(textIn(row, "record")) ?? parseHeirRecord(textIn(row, "record"));
    return record?.driver === driver && record.deployment === deployment
      ? { name: textIn(row, "name"), record }
      : [];
  });
}

function grantOf(link: Link, administrator: Administrator): string {
  if (link.onlyInherits === true) return grantMembership(administrator, link);
  const grant = sql`GRANT ${identifier(link.of)} TO ${identifier(link.member)}`;
  return administrator.hasMembershipOptions ? `${grant} WITH INHERIT TRUE` : grant;
}
