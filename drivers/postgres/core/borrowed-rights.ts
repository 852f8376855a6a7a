// Finds the rights that a login has only as a member of an earlier login. They end with that login's revoke, which can be
// long after the rollout has passed. They are never copied, because whoever had a leaked password may have added them.
import type { Extra } from "../../common/account-service";
import { quote } from "../../common/text";
import { accessIdOf, familyOf, peersOf, type Peer } from "./families";
import { inParts } from "./lists";
import type { AccountRecord } from "./record";
import { textIn, type Session } from "./session";
import { identifier, sql } from "./sql";
import { stableRoles } from "./stable-roles";

/** The most characters that one warning spends on statements. */
const MAX_LISTED = 1_000;

/** A longer list of all tables or sequences of a schema is replaced by the schema's name. */
const MAX_NAMED = 20;

export interface BorrowedRights {
  /** The earlier logins. */
  readonly lenders: readonly string[];
  /** The statements that make the rights last. */
  readonly statements: readonly string[];
}

/** The earlier logins of the same access whose rights the login has. Run in any database. */
export async function lendersOf(session: Session, login: AccountRecord): Promise<Peer[]> {
  const [family, access] = [familyOf(login), accessIdOf(login)];
  const peers = (await peersOf(session, login.account, login)).filter(
    ({ record }) =>
      record.kind === "account" &&
      ((family !== undefined && familyOf(record) === family) ||
        (access !== undefined && accessIdOf(record) === access)),
  );
  if (peers.length === 0) return [];
  const inherited = await session.query(
    "SELECT oid::text FROM unnest($2::oid[]) AS oid WHERE pg_has_role($1::name, oid, 'USAGE')",
    [login.account, peers.map(({ oid }) => oid)],
  );
  return peers.filter((peer) => inherited.some(({ oid }) => oid === peer.oid));
}

/** The roles whose rights the login `$1` keeps without the roles `$2`. 0 is PUBLIC. */
const LASTING = `lasting AS (SELECT oid FROM pg_roles WHERE rolname = $1::name UNION SELECT 0::oid
  UNION SELECT roleid FROM pg_auth_members JOIN lasting ON member = lasting.oid WHERE roleid <> ALL ($2::oid[]))`;

/** Every kind of privilege list, with the words that a GRANT has before and after its privileges. */
const LISTS = `
  SELECT tableoid, oid, NULL::name, relowner, relacl, '', CASE relkind WHEN 'S' THEN 'SEQUENCE' ELSE 'TABLE' END,
    oid::regclass::text FROM pg_class
  UNION ALL SELECT c.tableoid, c.oid, attname, relowner, attacl, '', 'TABLE', c.oid::regclass::text
    FROM pg_attribute JOIN pg_class c ON c.oid = attrelid WHERE attacl IS NOT NULL AND NOT attisdropped
  UNION ALL SELECT tableoid, oid, NULL, nspowner, nspacl, '', 'SCHEMA', quote_ident(nspname) FROM pg_namespace
  UNION ALL SELECT tableoid, oid, NULL, proowner, proacl, '', 'ROUTINE', oid::regprocedure::text FROM pg_proc
  UNION ALL SELECT tableoid, oid, NULL, typowner, typacl, '', 'TYPE', oid::regtype::text FROM pg_type
  UNION ALL SELECT tableoid, oid, NULL, lanowner, lanacl, '', 'LANGUAGE', quote_ident(lanname) FROM pg_language
  UNION ALL SELECT tableoid, oid, NULL, datdba, datacl, '', 'DATABASE', quote_ident(datname) FROM pg_database
  UNION ALL SELECT tableoid, oid, NULL, spcowner, spcacl, '', 'TABLESPACE', quote_ident(spcname) FROM pg_tablespace
  UNION ALL SELECT tableoid, oid, NULL, srvowner, srvacl, '', 'FOREIGN SERVER', quote_ident(srvname) FROM pg_foreign_server
  UNION ALL SELECT tableoid, oid, NULL, fdwowner, fdwacl, '', 'FOREIGN DATA WRAPPER', quote_ident(fdwname)
    FROM pg_foreign_data_wrapper
  UNION ALL SELECT tableoid, oid, NULL, NULL, paracl, '', 'PARAMETER', quote_ident(parname) FROM pg_parameter_acl
  UNION ALL SELECT 'pg_largeobject'::regclass, oid, NULL, lomowner, lomacl, '', 'LARGE OBJECT', oid::text
    FROM pg_largeobject_metadata
  UNION ALL SELECT tableoid, oid, NULL, defaclrole, defaclacl,
    format('ALTER DEFAULT PRIVILEGES FOR ROLE %s%s ', defaclrole::regrole,
      ' IN SCHEMA ' || nullif(defaclnamespace, 0)::regnamespace),
    CASE defaclobjtype WHEN 'r' THEN 'TABLES' WHEN 'S' THEN 'SEQUENCES' WHEN 'f' THEN 'ROUTINES' WHEN 'T' THEN 'TYPES'
      WHEN 'n' THEN 'SCHEMAS' ELSE 'LARGE OBJECTS' END, '' FROM pg_default_acl`;

/** What a lender owns goes to its heir, with the privileges on it. */
const PRIVILEGES = `WITH RECURSIVE ${LASTING},
  lists (class, object, col, owner, acl, prefix, kind, name) AS (${LISTS}),
  entries AS (SELECT class, object, col, prefix, kind, name, privilege_type AS privilege, is_grantable,
      grantee = ANY ($2::oid[]) OR grantor = ANY ($2::oid[]) AS ends
    FROM lists, aclexplode(acl) WHERE acl IS NOT NULL AND (class, object) IN (SELECT classid, objid FROM pg_shdepend
      WHERE refclassid = 'pg_authid'::regclass AND refobjid = ANY ($2::oid[]) AND deptype = 'a'
      AND dbid IN (0, (SELECT oid FROM pg_database WHERE datname = current_database())))
    AND (owner IS NULL OR owner <> ALL ($2::oid[]) AND owner NOT IN (TABLE lasting))
    AND (grantee = ANY ($2::oid[]) OR grantee IN (TABLE lasting))),
  compared AS (SELECT *, max(is_grantable::int) FILTER (WHERE NOT ends) OVER (PARTITION BY class, object, privilege, col) AS kept,
      max(is_grantable::int) FILTER (WHERE NOT ends AND col IS NULL) OVER (PARTITION BY class, object, privilege) AS whole
    FROM entries),
  borrowed AS (SELECT prefix, kind, name, is_grantable, relnamespace AS schema, bool_and(col IS NULL) AS whole,
      string_agg(DISTINCT privilege || coalesce(' (' || quote_ident(col) || ')', ''), ', ') AS privileges
    FROM compared LEFT JOIN pg_class c ON c.tableoid = class AND c.oid = object
    WHERE ends AND coalesce(greatest(kept, whole), -1) < is_grantable::int GROUP BY 1, 2, 3, 4, 5)
  SELECT prefix, kind, privileges, is_grantable, array_agg(name ORDER BY name) AS names,
    CASE WHEN count(*) > ${MAX_NAMED} AND bool_and(whole) AND count(*) = (SELECT count(*) FROM pg_class WHERE relnamespace = schema
      AND strpos(CASE kind WHEN 'TABLE' THEN 'rpvmf' ELSE 'S' END, relkind::text) > 0) THEN schema::regnamespace::text END AS "allIn"
    FROM borrowed GROUP BY 1, 2, 3, 4, schema ORDER BY 1, 2, 3, 4, schema`;

/** The driver's own roles are left out: a login gets those of its mode, and must not get those of an earlier one. */
const MEMBERSHIPS = `WITH RECURSIVE ${LASTING}
  SELECT DISTINCT rolname::text AS name FROM pg_auth_members JOIN pg_roles r ON r.oid = roleid
    WHERE member = ANY ($2::oid[]) AND roleid <> ALL ($2::oid[]) AND roleid NOT IN (TABLE lasting)
    AND rolname !~ '^deployment-(heir|access|session)-' ORDER BY 1`;

/** Run in the login's database. */
export async function findBorrowedRights(
  inside: Session,
  login: AccountRecord,
  lenders: readonly Peer[],
): Promise<BorrowedRights | undefined> {
  if (lenders.length === 0) return undefined;
  const values = [login.account, lenders.map(({ oid }) => oid)];
  const to = identifier(stableRoles(login).access ?? login.account);
  const memberships = (await inside.query(MEMBERSHIPS, values)).map(
    (row) => sql`GRANT ${identifier(textIn(row, "name"))} TO ${to}`,
  );
  const privileges = (await inside.query(PRIVILEGES, values)).flatMap((row) => {
    const [kind, schema] = [textIn(row, "kind"), textIn(row, "allIn")];
    const targets =
      schema === ""
        ? inParts([row["names"]].flat().map(String), MAX_LISTED / 2).map((names) =>
            `${kind} ${names.join(", ")}`.trim(),
          )
        : [`ALL ${kind}S IN SCHEMA ${schema}`];
    const grantee = sql`TO ${to}` + (row["is_grantable"] === true ? " WITH GRANT OPTION" : "");
    return targets.map(
      (target) => `${textIn(row, "prefix")}GRANT ${textIn(row, "privileges")} ON ${target} ${grantee}`,
    );
  });
  const statements = [...memberships, ...privileges];
  return statements.length === 0 ? undefined : { lenders: lenders.map(({ name }) => name), statements };
}

/** The finding of an inspection. */
export function borrowedExtra(login: AccountRecord, { lenders, statements }: BorrowedRights): Extra {
  const description = describeLoan(lenders);
  return { kind: "borrowed", name: login.account, description, remedy: remedyOf(login, statements) };
}

/** The warnings of a grant. No statement is split between two of them. */
export function borrowedWarnings(login: AccountRecord, { lenders, statements }: BorrowedRights): string[] {
  return inParts(statements, MAX_LISTED).map(
    (part) => `login ${quote(login.account)} has ${describeLoan(lenders)}. ${remedyOf(login, part)}`,
  );
}

function describeLoan(lenders: readonly string[]): string {
  const through =
    lenders.length === 1 ? `the earlier login ${quote(lenders.join())}` : `${lenders.length} earlier logins`;
  return `rights only through ${through}, and loses them at the revoke`;
}

function remedyOf(login: AccountRecord, statements: readonly string[]): string {
  const repeat =
    stableRoles(login).access === undefined ? ". Without stableRole, repeat that after each rotation" : "";
  return `To keep them, run \`${statements.join("; ")}\` in its database, as the administrator or the objects' owner${repeat}`;
}
