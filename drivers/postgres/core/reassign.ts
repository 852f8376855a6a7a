import { DriverError } from "../../common/driver-error";
import { quote } from "../../common/text";
import { administratorOf } from "./administrator";
import { databasesOf, findDeployment, holdingsOf } from "./catalog";
import { ensureHeir, type RoleRef } from "./heirs";
import type { HeirRecord } from "./record";
import { retryWhileAborted } from "./retries";
import { deploymentRoles } from "./role-names";
import type { Server } from "./server";
import { textIn, type Session } from "./session";
import { identifier, identifiers, literal, sql } from "./sql";

/** A role whose objects need a new owner before it is dropped. */
export interface RoleRemoval {
  readonly oldOwner: RoleRef;
  /** The record for its heir roles. */
  readonly record: HeirRecord;
  /** Throws if the role owns objects that must not be reassigned. */
  readonly requireFree: (session: Session) => Promise<void>;
}

/** `batch` moves the role's schemas and some of its tables, and `all` everything that is left. */
export type Scope = "batch" | "all";

/**
 * Reassigns the role's objects outside the `home` database. Databases go to the administrator, which is safe because
 * they run no code as their owner. `home` itself returns to its owner role. Other objects go to a role without
 * privileges or members.
 */
export async function releaseElsewhere(
  server: Server,
  session: Session,
  removal: RoleRemoval,
  home: string | undefined,
): Promise<void> {
  const { oldOwner, record } = removal;
  for (const database of await databasesOf(session, oldOwner.oid)) {
    await removal.requireFree(session);
    const name =
      database === home ? deploymentRoles(record.driver, home).owner : (await administratorOf(session)).name;
    await session.query(sql`ALTER DATABASE ${identifier(database)} OWNER TO ${identifier(name)}`);
  }
  for (const { database } of await holdingsOf(session, oldOwner.oid)) {
    if (database === home || database === undefined) continue;
    await releaseIn(server, session, removal, database, (inside, scope) =>
      reassignToRest(inside, removal, scope),
    );
  }
}

/** Reassigns the role's objects in one database, and drops its privileges there and on shared objects. */
export async function releaseIn(
  server: Server,
  session: Session,
  removal: RoleRemoval,
  database: string,
  reassign: (inside: Session, scope: Scope) => Promise<void>,
): Promise<void> {
  try {
    await server.connected(database, async (inside) => {
      await reassignInBatches(inside, removal, () => reassign(inside, "batch"));
      await inside.transaction(() => releaseHere(inside, session, removal, () => reassign(inside, "all")));
    });
  } catch (error) {
    // No lock keeps another call from dropping that database, and the role's objects with it.
    const found = (await findDeployment(session, removal.record.driver, database)).database;
    if (found === undefined) return;
    if (!found.broken) throw error;
    throw new DriverError(
      "aborted",
      `database ${quote(database)} is being dropped; retry after that has finished`,
    );
  }
}

/**
 * A change of the owner locks a table with its indexes and sequences until the commit. With the server's default
 * settings, all transactions share about 6,400 locks.
 */
const BATCH_SIZE = 50;

/** Selects the relations of a role that do not follow a table. Views are last, and follow the relations that they use. */
function movable({ oid }: RoleRef): string {
  return sql`SELECT CASE relkind WHEN 'c' THEN 'TYPE' ELSE 'TABLE IF EXISTS' END AS kind, n.oid AS schema, nspname, relname
    FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
    WHERE relowner = ${Number(oid)} AND relkind IN ('r', 'p', 'f', 'c', 'S', 'v', 'm') AND relpersistence <> 't'
    AND NOT (relkind = 'S' AND EXISTS (SELECT FROM pg_depend WHERE classid = c.tableoid AND objid = c.oid AND deptype IN ('a', 'i')))
    ORDER BY relkind IN ('v', 'm'), c.oid`;
}

/** Moves tables in short transactions, until one more batch would be the last, or one has moved nothing. Run before {@link releaseHere}. */
export async function reassignInBatches(
  inside: Session,
  { oldOwner, requireFree }: RoleRemoval,
  reassignBatch: () => Promise<void>,
): Promise<void> {
  let before = Infinity;
  for (;;) {
    const [row] = await inside.query(`SELECT count(*)::int AS count FROM (${movable(oldOwner)}) r`);
    const left = Number(row?.["count"]);
    if (left <= BATCH_SIZE || left >= before) return;
    before = left;
    await retryWhileAborted(() =>
      inside.transaction(async () => {
        await useShortLockTimeout(inside);
        await requireFree(inside);
        await reassignBatch();
      }),
    );
  }
}

/**
 * Reassigns the role's objects and drops its privileges, in the transaction of `inside`.
 *
 * @param witness - a session outside the transaction.
 * @throws DriverError `aborted` if the role gained an object meanwhile. Do not commit then.
 */
export async function releaseHere(
  inside: Session,
  witness: Session,
  { oldOwner, requireFree }: RoleRemoval,
  reassign: () => Promise<void>,
): Promise<void> {
  await useShortLockTimeout(inside);
  if ((await ownedHere(inside, oldOwner.oid)) > 0) {
    await requireFree(inside);
    await reassign();
  }
  await dropPrivileges(inside, oldOwner);
  await requireNothingLost(inside, witness, oldOwner.oid);
}

export async function reassignToRest(
  inside: Session,
  { oldOwner, record }: RoleRemoval,
  scope: Scope = "all",
): Promise<void> {
  const rest = await ensureHeir(inside, "rest", record, oldOwner);
  await reassignOwned(inside, oldOwner, rest, [oldOwner.name], scope);
}

/** Short, because readers of a table queue behind a pending change of its owner. */
const LOCK_TIMEOUT_MS = 1_000;

export async function useShortLockTimeout(inside: Session): Promise<void> {
  await inside.query(sql`SET LOCAL lock_timeout = ${LOCK_TIMEOUT_MS}`);
}

/**
 * Reassigns a role's objects in the session's database.
 *
 * @param lenders - roles granted to the heir temporarily, because a new owner needs the CREATE privilege.
 */
export async function reassignOwned(
  inside: Session,
  oldOwner: RoleRef,
  heir: string,
  lenders: readonly string[],
  scope: Scope,
): Promise<void> {
  const to = identifier(heir);
  if (lenders.length > 0) await inside.query(sql`GRANT ${identifiers(lenders)} TO ${to}`);
  // Schemas first: the new owner of an object needs CREATE on its schema.
  const schemas = await inside.query(
    "SELECT nspname::text AS name FROM pg_namespace WHERE nspowner = $1::oid",
    [oldOwner.oid],
  );
  for (const schema of schemas) {
    await inside.query(sql`ALTER SCHEMA ${identifier(textIn(schema, "name"))} OWNER TO ${to}`);
  }
  await inside.query(
    scope === "all"
      ? sql`REASSIGN OWNED BY ${identifier(oldOwner.name)} TO ${to}`
      : batchStatement(oldOwner, heir),
  );
  if (lenders.length > 0) await inside.query(sql`REVOKE ${identifiers(lenders)} FROM ${to}`);
}

/**
 * The names stay in the server, because one that is not valid UTF-8 could not be read. Unlike `REASSIGN OWNED`,
 * `ALTER TABLE` needs privileges on the schema, so tables in other schemas are left for the last transaction.
 */
function batchStatement(oldOwner: RoleRef, heir: string): string {
  const alter = sql`EXECUTE format('ALTER %s %I.%I OWNER TO %I', r.kind, r.nspname, r.relname, ${literal(heir)})`;
  const isAllowed = sql`has_schema_privilege(schema, 'USAGE') AND (has_schema_privilege(${literal(heir)}, schema, 'CREATE')
    OR current_setting('is_superuser')::boolean)`;
  const batch = `SELECT * FROM (${movable(oldOwner)}) m WHERE ${isAllowed} LIMIT ${BATCH_SIZE}`;
  const loop = `FOR r IN ${batch} LOOP ${alter}; END LOOP`;
  return sql`DO ${literal(`DECLARE r record; BEGIN ${loop}; END`)}`;
}

/** Drops the role's privileges, and also any objects that it still owns: see {@link requireNothingLost}. */
export async function dropPrivileges(inside: Session, oldOwner: RoleRef): Promise<void> {
  await inside.query(sql`DROP OWNED BY ${identifier(oldOwner.name)}`);
}

/**
 * Selects the objects to reassign. Default privileges and user mappings are dropped with the role. Catalog OIDs are
 * the same in every database.
 */
const OWNED_OBJECTS =
  "deptype = 'o' AND classid NOT IN ('pg_default_acl'::regclass, 'pg_user_mapping'::regclass)";

async function ownedHere(session: Session, roleOid: string): Promise<number> {
  const [row] = await session.query(
    `SELECT count(*)::int AS owned FROM pg_shdepend WHERE refclassid = 'pg_authid'::regclass AND refobjid = $1::oid
      AND dbid = (SELECT oid FROM pg_database WHERE datname = current_database()) AND ${OWNED_OBJECTS}`,
    [roleOid],
  );
  return Number(row?.["owned"]);
}

/**
 * Verifies, before the commit, that `DROP OWNED BY` dropped only privileges. A concurrent transaction may have created
 * an object since the reassignment. Every object that `witness` still sees must have an owner inside the transaction.
 *
 * @throws DriverError `aborted` if an object would be lost.
 */
async function requireNothingLost(inside: Session, witness: Session, roleOid: string): Promise<void> {
  const [here] = await inside.query("SELECT oid::text FROM pg_database WHERE datname = current_database()");
  const database = here === undefined ? "" : textIn(here, "oid");
  const before = await witness.query(
    `SELECT classid::oid::text AS class, objid::text AS object FROM pg_shdepend
      WHERE refclassid = 'pg_authid'::regclass AND refobjid = $1::oid AND dbid = $2::oid AND ${OWNED_OBJECTS}`,
    [roleOid, database],
  );
  if (before.length === 0) return;
  const lost = await inside.query(
    `SELECT FROM unnest($1::oid[], $2::oid[]) AS b (class, object) WHERE NOT EXISTS (SELECT FROM pg_shdepend
      WHERE dbid = $3::oid AND classid = b.class AND objid = b.object AND deptype = 'o')`,
    [before.map((row) => textIn(row, "class")), before.map((row) => textIn(row, "object")), database],
  );
  if (lost.length === 0) return;
  throw new DriverError("aborted", "the role created an object while it was being removed; retry the call");
}
