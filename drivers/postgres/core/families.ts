// Keeps a login's objects usable after a rotation, if its sessions run as the login itself. The logins of one access
// since its last change of mode form a family, together with their heirs. Each is a member of the earlier ones.
import { randomBytes } from "node:crypto";
import { lineageIdFormat, type Succession } from "../../../provider/contracts/metadata";
import { canonical, sha256 } from "../../../provider/util/values";
import { accountSettings } from "./account-parameters";
import { tryMembership } from "./attempts";
import { parseAccountRecord, parseHeirRecord, type AccountRecord, type HeirRecord } from "./record";
import { textIn, type Session } from "./session";
import { stableRoles } from "./stable-roles";

/** Undefined if the account's sessions run as a role that outlives it. */
export function familyOf(record: AccountRecord | HeirRecord): string | undefined {
  if (record.kind === "heir") return record.family;
  const { mode, existingRole } = accountSettings(record.parameters);
  const { access, session } = stableRoles(record);
  if (mode === "admin" || (session ?? existingRole) !== undefined) return undefined;
  // Up to 0.10.0, no family was recorded.
  const lineage = accessIdOf(record) ?? [record.owner ?? "", record.lineage ?? record.account];
  return record.family ?? sha256(canonical([mode, access ?? "", lineage]), 16);
}

/** The family of a new account. A new one is random, because another access can reuse a name. */
export function chooseFamily(
  next: AccountRecord,
  old: AccountRecord | undefined,
  succession: Succession | undefined,
): string | undefined {
  if (familyOf(next) === undefined) return undefined;
  const continues = old !== undefined && isSameAccess(old, next, succession) && keepsRights(old, next);
  return (continues ? familyOf(old) : undefined) ?? randomBytes(8).toString("hex");
}

/** The part of the lineage ID that all accounts of one access share. */
export function accessIdOf({ lineageId = "" }: AccountRecord | HeirRecord): string | undefined {
  return lineageIdFormat.exec(lineageId)?.[1];
}

/** A new access can have the lineage name with which a renamed one began. */
export function isSameAccess(old: AccountRecord, next: AccountRecord, succession?: Succession): boolean {
  const [before, after] = [accessIdOf(old), accessIdOf(next)];
  if (before !== undefined && before === after) return true;
  const isUnknown = before === undefined || after === undefined;
  return (old.owner ?? next.owner) === next.owner && (isUnknown || old.account === succession?.replaces);
}

/** A member gets the rights of the old login's mode and stable role, so it must be entitled to both. */
function keepsRights(old: AccountRecord, next: AccountRecord): boolean {
  const { access } = stableRoles(old);
  return (
    accountSettings(old.parameters).mode === accountSettings(next.parameters).mode &&
    (access === undefined || access === stableRoles(next).access)
  );
}

/** Another role that the driver has created for the accounts of a login's deployment. */
export interface Peer {
  readonly oid: string;
  readonly name: string;
  readonly record: AccountRecord | HeirRecord;
  /** The login is a member of it. */
  readonly isEarlier: boolean;
  /** It is a member of the login, or a newer login, which a release up to 0.10.0 did not make a member. */
  readonly isLater: boolean;
}

export async function peersOf(session: Session, name: string, login: AccountRecord): Promise<Peer[]> {
  const rows = await session.query(
    `SELECT r.oid::text, r.rolname::text AS name, shobj_description(r.oid, 'pg_authid') AS record, r.oid > l.oid AS newer,
      EXISTS (SELECT FROM pg_auth_members WHERE roleid = r.oid AND member = l.oid) AS earlier,
      EXISTS (SELECT FROM pg_auth_members WHERE roleid = l.oid AND member = r.oid) AS later
      FROM pg_roles r JOIN pg_roles l ON l.rolname = $1 AND l.oid <> r.oid
      WHERE shobj_description(r.oid, 'pg_authid') LIKE '{"kind":%' ORDER BY r.oid`,
    [name],
  );
  return rows.flatMap((row) => {
    const record = parseAccountRecord(textIn(row, "record")) ?? parseHeirRecord(textIn(row, "record"));
    if (record?.driver !== login.driver || record.deployment !== login.deployment) return [];
    const isEarlier = row["earlier"] === true;
    const isLater =
      row["later"] === true || (record.kind === "account" && row["newer"] === true && !isEarlier);
    return { oid: textIn(row, "oid"), name: textIn(row, "name"), record, isEarlier, isLater };
  });
}

/** The other logins and the heirs of a login's family. */
export async function relativesOf(session: Session, name: string, login: AccountRecord): Promise<Peer[]> {
  const family = familyOf(login);
  if (family === undefined) return [];
  return (await peersOf(session, name, login)).filter(({ record }) => familyOf(record) === family);
}

/** Makes a new login a member of its predecessors and their heirs. */
export async function joinFamily(inside: Session, login: AccountRecord): Promise<void> {
  for (const { name } of await relativesOf(inside, login.account, login))
    await tryMembership(inside, name, login.account);
}

/**
 * Gives an heir the place of its login in the family. It needs the earlier roles, because its views and functions may
 * use their tables. A role outside the family gets nothing, even if it was made a member of the login.
 */
export async function replaceInFamily(
  inside: Session,
  name: string,
  login: AccountRecord,
  heir: string,
): Promise<void> {
  for (const relative of await relativesOf(inside, name, login)) {
    if (relative.isEarlier) await tryMembership(inside, relative.name, heir);
    else if (relative.isLater) await tryMembership(inside, heir, relative.name);
  }
}
