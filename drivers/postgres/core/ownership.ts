// Who has the rights of a database's owner: the `admin` accounts with `ownsDatabase`, or a role that was made the owner
// by hand.
import type { Extra } from "../../common/account-service";
import { warnCaller } from "../../common/calls/call-warnings";
import { DriverError } from "../../common/driver-error";
import { quote } from "../../common/text";
import { accountSettings } from "./account-parameters";
import { administratorOf } from "./administrator";
import { findDeployment, type OtherOwner } from "./catalog";
import { deploymentSettings } from "./deployment-parameters";
import { databasePrivileges, grantMembership } from "./privileges";
import type { DeploymentRecord } from "./record";
import { deploymentRoles } from "./role-names";
import { textIn, type Session } from "./session";
import { identifier, sql } from "./sql";

type Database = Pick<DeploymentRecord, "driver" | "deployment">;

/** Gives the `admin` accounts the owner's rights. The database's owner stays the same. */
export async function grantOwnership(session: Session, { driver, deployment }: Database): Promise<void> {
  const { owner, admin } = deploymentRoles(driver, deployment);
  await session.query(grantMembership(await administratorOf(session), { of: owner, member: admin }));
}

/** @throws DriverError `failed-precondition` if the `admin` accounts keep the owner's rights. */
export async function revokeOwnership(session: Session, database: Database): Promise<void> {
  const { owner, admin } = deploymentRoles(database.driver, database.deployment);
  if (!(await isOwnedByAdmins(session, database))) return;
  const revoke = sql`REVOKE ${identifier(owner)} FROM ${identifier(admin)}`;
  await session.query(revoke);
  warnCaller(
    "its admin logins no longer have the rights of its owner. What they have changed as the owner stays, such as " +
      "settings of ALTER DATABASE and grants on the database",
  );
  const left = (await ownershipGrantors(session, database)).map(
    (grantor) => `${revoke} ${sql`GRANTED BY ${identifier(grantor)}`}`,
  );
  if (left.length === 0) return;
  throw new DriverError(
    "failed-precondition",
    "its admin logins also have the owner's rights from another role's grant",
    { advice: `have a superuser run \`${left.join("; ")}\`` },
  );
}

/** For a database that no stack declares any more. */
export async function ownershipByHand(
  session: Session,
  { driver, deployment }: Database,
  isOn: boolean,
): Promise<string> {
  const { owner, admin } = deploymentRoles(driver, deployment);
  const statement = isOn
    ? grantMembership(await administratorOf(session), { of: owner, member: admin })
    : sql`REVOKE ${identifier(owner)} FROM ${identifier(admin)}`;
  return `If that stack no longer exists, run \`${statement}\` as the administrator`;
}

/** The state of the server, which may differ from the setting. */
export async function isOwnedByAdmins(session: Session, database: Database): Promise<boolean> {
  return (await ownershipGrantors(session, database)).length > 0;
}

/** The setting, according to the record. */
export async function declaresOwnership(
  session: Session,
  { driver, deployment }: Database,
): Promise<boolean> {
  const { role } = await findDeployment(session, driver, deployment);
  return role?.record !== undefined && deploymentSettings(role.record.parameters).ownsDatabase;
}

/** The roles that have granted the owner role to the admin role. */
async function ownershipGrantors(session: Session, { driver, deployment }: Database): Promise<string[]> {
  const { owner, admin } = deploymentRoles(driver, deployment);
  const rows = await session.query(
    `SELECT pg_get_userbyid(grantor)::text AS grantor FROM pg_auth_members
      WHERE pg_get_userbyid(roleid) = $1 AND pg_get_userbyid(member) = $2`,
    [owner, admin],
  );
  return rows.map((row) => textIn(row, "grantor"));
}

/** Completes a sentence such as "The driver does not delete it, because". */
export function explainOtherOwner(database: Database, other: OtherOwner): string {
  return `the database's owner was changed to ${quote(other.name)}. ${restoreAdvice(database, other)}`;
}

/** The findings about the database that affect each of its logins. */
export async function findDatabaseExtras(session: Session, of: Database): Promise<Extra[]> {
  const { database } = await findDeployment(session, of.driver, of.deployment);
  if (database?.ours !== true) return [];
  const extras: Extra[] = [];
  if (database.otherOwner !== undefined) {
    const { name } = database.otherOwner;
    const description = `a database whose owner was changed to ${quote(name)}`;
    extras.push({ kind: "owner", name, description, remedy: restoreAdvice(of, database.otherOwner) });
  }
  if (database.isPublic) {
    const revoke = sql`REVOKE CONNECT ON DATABASE ${identifier(of.deployment)} FROM PUBLIC`;
    const description = "a database that every role of the server may open (CONNECT for PUBLIC)";
    extras.push({
      kind: "right",
      name: "PUBLIC",
      description,
      remedy: `have the database's owner run \`${revoke}\``,
    });
  }
  return extras;
}

/** A change of the owner merges the privileges of both roles, so changing it back takes the other role's own ones away. */
function restoreAdvice({ driver, deployment }: Database, { name, isUsable, login }: OtherOwner): string {
  const [roles, on] = [deploymentRoles(driver, deployment), identifier(deployment)];
  const connects = login?.deployment === deployment && accountSettings(login.parameters).mode === "connect";
  const statements = [
    sql`ALTER DATABASE ${on} OWNER TO ${identifier(roles.owner)}`,
    ...databasePrivileges(deployment, roles),
    ...(connects ? [sql`GRANT CONNECT ON DATABASE ${on} TO ${identifier(name)}`] : []),
  ];
  const run = `run \`${statements.join("; ")}\``;
  return (
    `To restore the owner, ${isUsable ? `${run} as the administrator, which needs no superuser` : `have a superuser ${run}`}. ` +
    "If the application needs the owner's rights, set ownsDatabase instead"
  );
}
