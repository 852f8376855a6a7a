import { DriverError } from "../../common/driver-error";
import { quote } from "../../common/text";
import { administratorOf } from "./administrator";
import { databasesOf, findDeployment, holdingsOf } from "./catalog";
import { ensureHeir, type RoleRef } from "./heirs";
import type { HeirRecord } from "./record";
import type { Server } from "./server";
import { textIn, type Session } from "./session";
import { identifier, identifiers, sql } from "./sql";

/** A role whose objects need a new owner before it is dropped. */
export interface RoleRemoval {
  readonly oldOwner: RoleRef;
  /** The record for its heir roles. */
  readonly record: HeirRecord;
  /** Throws if the role owns objects that must not be reassigned. */
  readonly requireFree: (session: Session) => Promise<void>;
}

/**
 * Reassigns the role's objects outside the `home` database. Databases go to the administrator, which is safe because
 * they run no code as their owner. Other objects go to a role without privileges or members.
 */
export async function releaseElsewhere(
  server: Server,
  session: Session,
  removal: RoleRemoval,
  home: string | undefined,
): Promise<void> {
  const { oldOwner } = removal;
  for (const database of await databasesOf(session, oldOwner.oid)) {
    await removal.requireFree(session);
    const { name } = await administratorOf(session);
    await session.query(sql`ALTER DATABASE ${identifier(database)} OWNER TO ${identifier(name)}`);
  }
  for (const { database } of await holdingsOf(session, oldOwner.oid)) {
    if (database === home || database === undefined) continue;
    await server
      .connected(database, (inside) =>
        inside.transaction(() =>
          releaseHere(inside, session, removal, () => reassignToRest(inside, removal)),
        ),
      )
      .catch(async (error: unknown) => {
        // No lock keeps another call from dropping that database, and the role's objects with it.
        const found = (await findDeployment(session, database, "")).database;
        if (found === undefined) return;
        if (!found.broken) throw error;
        throw new DriverError(
          "aborted",
          `database ${quote(database)} is being dropped; retry after that has finished`,
        );
      });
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

export async function reassignToRest(inside: Session, { oldOwner, record }: RoleRemoval): Promise<void> {
  await reassignOwned(inside, oldOwner, await ensureHeir(inside, "rest", record, oldOwner), [oldOwner.name]);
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
  await inside.query(sql`REASSIGN OWNED BY ${identifier(oldOwner.name)} TO ${to}`);
  if (lenders.length > 0) await inside.query(sql`REVOKE ${identifiers(lenders)} FROM ${to}`);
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
