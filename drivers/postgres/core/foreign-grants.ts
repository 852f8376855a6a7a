// Finds the privileges that keep a login from being dropped, because another role has granted them and the administrator
// cannot act as that role. The advice lists REVOKE statements. `DROP OWNED` would be shorter, but the login still owns
// its tables at this point, and would lose them.
import { DriverError } from "../../common/driver-error";
import { quote } from "../../common/text";
import { holdingsOf, type FoundRole } from "./catalog";
import type { Server } from "./server";
import { textIn, type Session } from "./session";

/** The message travels in a gRPC trailer, whose size is limited. */
const MAX_STATEMENTS_LENGTH = 1200;

/** With more tables than this in one schema, one statement covers the schema. */
const MAX_NAMED_TABLES = 3;

/** The ACLs that `DROP OWNED` would change, each with its owner and the object as `REVOKE` names it. */
const ACLS = `
  SELECT relacl AS acl, relowner AS owner, format('TABLE %s.%I', relnamespace::regnamespace, relname) AS object,
    CASE WHEN relkind <> 'S' THEN relnamespace END AS schema FROM pg_class
  UNION ALL SELECT attacl, relowner, format('TABLE %s.%I', relnamespace::regnamespace, relname), relnamespace
    FROM pg_attribute JOIN pg_class c ON c.oid = attrelid WHERE attacl IS NOT NULL AND NOT attisdropped
  UNION ALL SELECT proacl, proowner, 'ROUTINE ' || (pg_identify_object(tableoid, oid, 0)).identity, NULL
    FROM pg_proc WHERE proacl IS NOT NULL
  UNION ALL SELECT nspacl, nspowner, format('SCHEMA %I', nspname), NULL FROM pg_namespace
  UNION ALL SELECT typacl, typowner, format('TYPE %s.%I', typnamespace::regnamespace, typname), NULL FROM pg_type
  UNION ALL SELECT lanacl, lanowner, format('LANGUAGE %I', lanname), NULL FROM pg_language
  UNION ALL SELECT lomacl, lomowner, format('LARGE OBJECT %s', oid), NULL FROM pg_largeobject_metadata
  UNION ALL SELECT fdwacl, fdwowner, format('FOREIGN DATA WRAPPER %I', fdwname), NULL FROM pg_foreign_data_wrapper
  UNION ALL SELECT srvacl, srvowner, format('FOREIGN SERVER %I', srvname), NULL FROM pg_foreign_server`;

/** The same for the objects that all databases share. Parameters belong to the first superuser, whose OID is 10. */
const SHARED_ACLS = `
  SELECT datacl AS acl, datdba AS owner, format('DATABASE %I', datname) AS object, NULL::oid AS schema FROM pg_database
  UNION ALL SELECT spcacl, spcowner, format('TABLESPACE %I', spcname), NULL FROM pg_tablespace`;
const PARAMETER_ACLS =
  "UNION ALL SELECT paracl, 10, format('PARAMETER %I', parname), NULL FROM pg_parameter_acl";

/**
 * A superuser's `REVOKE` acts as the object's owner, so only another grantor needs `SET ROLE`. A statement for a whole
 * schema would also take the login's rights on its own tables, which their next owner inherits.
 */
function revokes(acls: string): string {
  return `SELECT DISTINCT format(
      CASE WHEN grantor = owner THEN '%2$s' ELSE 'SET ROLE %1$s; %2$s; RESET ROLE' END, grantor::regrole,
      format('REVOKE ALL ON %s FROM %s CASCADE', CASE
        WHEN schema IS NOT NULL AND grantor = owner AND count(*) OVER (PARTITION BY schema) > ${MAX_NAMED_TABLES}
          AND NOT EXISTS (SELECT FROM pg_class WHERE relnamespace = schema AND relowner = $1::oid)
        THEN format('ALL TABLES IN SCHEMA %s', schema::regnamespace) ELSE object END, $1::oid::regrole)) AS statement
    FROM (SELECT DISTINCT owner, object, schema, grantor FROM (${acls}) a, aclexplode(acl)
      WHERE grantee = $1::oid AND owner <> $1::oid AND (grantor <> owner OR NOT pg_has_role(owner, 'USAGE'))) g`;
}

const DEFAULT_REVOKES = `SELECT DISTINCT format('ALTER DEFAULT PRIVILEGES FOR ROLE %s%s REVOKE ALL ON %s FROM %s',
    defaclrole::regrole, ' IN SCHEMA ' || nullif(defaclnamespace, 0)::regnamespace,
    CASE defaclobjtype WHEN 'r' THEN 'TABLES' WHEN 'S' THEN 'SEQUENCES' WHEN 'f' THEN 'ROUTINES' WHEN 'T' THEN 'TYPES'
      WHEN 'n' THEN 'SCHEMAS' ELSE 'LARGE OBJECTS' END, $1::oid::regrole)
  FROM pg_default_acl, aclexplode(defaclacl) WHERE grantee = $1::oid AND NOT pg_has_role(defaclrole, 'USAGE')`;

/**
 * Call after the removal of a disabled login has failed.
 *
 * @throws DriverError `failed-precondition` with the statements to run, if the login has such privileges.
 */
export async function requireNoForeignGrants(
  server: Server,
  session: Session,
  role: FoundRole,
  cause: unknown,
): Promise<void> {
  const steps: string[] = [];
  let room = MAX_STATEMENTS_LENGTH;
  let isComplete = true;
  for (const { database } of await holdingsOf(session, role.oid)) {
    const statements = await (database === undefined
      ? sharedRevokes(session, role)
      : server.connected(database, (inside) =>
          statementsOf(inside, `${revokes(ACLS)} UNION ${DEFAULT_REVOKES}`, role),
        ));
    const shown = statements.filter(
      ({ length }, index) => (room -= length) >= 0 || index + steps.length === 0,
    );
    isComplete &&= shown.length === statements.length;
    const place = database === undefined ? "any database" : `database ${quote(database)}`;
    if (shown.length > 0) steps.push(`\`${shown.join("; ")}\` in ${place}`);
  }
  if (steps.length === 0) return;
  throw new DriverError(
    "failed-precondition",
    "the login is disabled, but it cannot be dropped, because it has privileges that the administrator may not revoke",
    {
      advice: `have a superuser run ${steps.join(", and ")}. Then repeat the command${isComplete ? "" : ", which names the remaining privileges"}`,
      cause,
    },
  );
}

async function sharedRevokes(session: Session, role: FoundRole): Promise<string[]> {
  // Parameters have privileges since version 15.
  const catalogs = await session.query("SELECT WHERE to_regclass('pg_catalog.pg_parameter_acl') IS NOT NULL");
  return statementsOf(session, revokes(`${SHARED_ACLS} ${catalogs.length > 0 ? PARAMETER_ACLS : ""}`), role);
}

async function statementsOf(session: Session, query: string, { oid }: FoundRole): Promise<string[]> {
  return (await session.query(`${query} ORDER BY 1`, [oid])).map((row) => textIn(row, "statement"));
}
