// The rights of a login that reach beyond its database, or beyond its mode. The application's own roles are none of them.
import type { Extra } from "../../common/account-service";
import { quote } from "../../common/text";
import { accountSettings } from "./account-parameters";
import type { Login } from "./catalog";
import { familyOf } from "./families";
import { declaresOwnership } from "./ownership";
import { parseAccountRecord, parseHeirRecord } from "./record";
import { deploymentRoles, isDeploymentRole, rolesOfMode } from "./role-names";
import { type Session, textIn } from "./session";
import { identifier, sql } from "./sql";
import { stableRoles } from "./stable-roles";

/** Selects the attributes of the role `r`. */
export const ATTRIBUTES = `concat_ws(' ', CASE WHEN r.rolsuper THEN 'SUPERUSER' END,
  CASE WHEN r.rolcreaterole THEN 'CREATEROLE' END, CASE WHEN r.rolcreatedb THEN 'CREATEDB' END,
  CASE WHEN r.rolreplication THEN 'REPLICATION' END, CASE WHEN r.rolbypassrls THEN 'BYPASSRLS' END)`;

interface Membership {
  readonly member: string;
  readonly role: string;
  readonly grantor: string;
  readonly attributes: string[];
  /** The member can run as the role, which is what gives it the role's attributes. */
  readonly canSet: boolean;
  /** The driver created the role for this deployment. */
  readonly isOwn: boolean;
  /** It is a login, and none of the inspected login's predecessors. */
  readonly isOtherLogin: boolean;
}

/** Follows every chain of memberships, because a role passes its own memberships on. */
export async function findExtras(session: Session, login: Login): Promise<Extra[]> {
  const [own = {}] = await session.query(
    `SELECT ${ATTRIBUTES} AS attributes FROM pg_roles r WHERE rolname = $1`,
    [login.name],
  );
  const found = attributesIn(textIn(own, "attributes")).map((name) => attribute(name, login.name));
  const memberships = await membershipsOf(session, login);
  const { driver, deployment, parameters } = login.record;
  const { mode, existingRole } = accountSettings(parameters);
  const { included, above } = rolesOfMode(driver, deployment, mode);
  const repaired = [login.name, stableRoles(login.record).session];
  const { owner, admin } = deploymentRoles(driver, deployment);
  const ownsDatabase = mode === "admin" && (await declaresOwnership(session, login.record));
  const visited = new Set<string>();

  /** @param first - the membership with which the chain has left the driver's roles. Revoking it ends the chain. */
  const visit = (member: string, canSet: boolean, first: Membership | undefined): void => {
    const state = JSON.stringify([member, canSet, first]);
    if (visited.has(state)) return;
    visited.add(state);
    for (const next of memberships.filter((membership) => membership.member === member)) {
      const { role, isOwn } = next;
      // The findings about that role advise changing it. Revoking this membership would be an outage.
      if (role === existingRole && member === login.name) continue;
      // The comparison of the rights reports this one, and a repair revokes it.
      if (above.includes(role) && repaired.includes(member)) continue;
      const attributes = canSet && next.canSet ? next.attributes : [];
      const isOwnership = mode === "admin" && role === owner && member === admin;
      // Only the roles of `admin` mode are members of other logins.
      const isGranted = isOwnership || (isOwn && (mode === "admin" || !next.isOtherLogin));
      const exit = first ?? (isGranted ? undefined : next);
      if (isOwnership && !ownsDatabase) {
        found.push(membershipIn(role, ", as if ownsDatabase were set", next));
      } else if (
        role.startsWith("pg_") ||
        (isDeploymentRole(role) && !included.includes(role) && !isOwnership)
      ) {
        found.push(membershipIn(role, "", first ?? next));
      } else if (exit !== undefined && attributes.length > 0) {
        found.push(membershipIn(role, `, which has ${attributes.join(", ")}`, exit));
      } else {
        found.push(...attributes.map((name) => attribute(name, role, ` through the role ${quote(role)}`)));
        visit(role, canSet && next.canSet, exit);
      }
    }
  };
  visit(login.name, true, undefined);
  return [...new Map(found.map((extra) => [extra.name + extra.remedy, extra])).values()];
}

function attribute(name: string, role: string, through = ""): Extra {
  const remedy = `have a superuser run \`${sql`ALTER ROLE ${identifier(role)}`} NO${name}\``;
  return { kind: "right", name, description: `the attribute ${name}${through}`, remedy };
}

function membershipIn(name: string, detail: string, { role, member, grantor }: Membership): Extra {
  const through = role === name ? "" : ` through ${quote(role)}`;
  const revoke = sql`REVOKE ${identifier(role)} FROM ${identifier(member)} GRANTED BY ${identifier(grantor)}`;
  const description = `a membership${through} in the role ${quote(name)}${detail}`;
  return { kind: "right", name, description, remedy: `have a superuser run \`${revoke}\`` };
}

/** Before version 16, a membership has no options, and always lets its member run as the role. */
async function membershipsOf(session: Session, { name, record }: Login): Promise<Membership[]> {
  const rows = await session.query(
    `WITH RECURSIVE reached AS (SELECT oid FROM pg_roles WHERE rolname = $1
        UNION SELECT roleid FROM pg_auth_members JOIN reached ON member = reached.oid)
      SELECT pg_get_userbyid(m.member)::text AS member, r.rolname::text AS role, ${ATTRIBUTES} AS attributes,
        coalesce(o.rolname, current_user)::text AS grantor, shobj_description(r.oid, 'pg_authid') AS record,
        m.admin_option OR coalesce((to_jsonb(m) ->> 'set_option')::boolean, true) AS "canSet"
      FROM pg_auth_members m JOIN reached ON m.member = reached.oid JOIN pg_roles r ON r.oid = m.roleid
      LEFT JOIN pg_roles o ON o.oid = m.grantor ORDER BY 1, 2`,
    [name],
  );
  const { included } = rolesOfMode(record.driver, record.deployment, "admin");
  const family = familyOf(record);
  return rows.map((row) => {
    const [role, comment] = [textIn(row, "role"), textIn(row, "record")];
    const other = parseAccountRecord(comment) ?? parseHeirRecord(comment);
    return {
      role,
      member: textIn(row, "member"),
      grantor: textIn(row, "grantor"),
      attributes: attributesIn(textIn(row, "attributes")),
      canSet: row["canSet"] === true,
      isOwn: included.includes(role) || other?.deployment === record.deployment,
      isOtherLogin: other?.kind === "account" && (family === undefined || familyOf(other) !== family),
    };
  });
}

export function attributesIn(text: string): string[] {
  return text.split(" ").filter(Boolean);
}
