// What each login of the rotation sequences may do with the objects of the others, and the statements that check it.
import assert from "node:assert/strict";
import { Client, DatabaseError } from "pg";
import { insufficientPrivilege, type DatabaseEnvironment } from "../../drivers/postgres-query";

export type Mode = "connect" | "readonly" | "readwrite" | "admin";

export interface Login {
  /** Counts the logins of all accesses, in the order of their grants. */
  readonly index: number;
  readonly access: string;
  readonly mode: Mode;
  /** Counts the changes of its access's mode. */
  readonly period: number;
  readonly hasStableRole: boolean;
  readonly env: DatabaseEnvironment;
  /** A restrictive policy lets it see one of the three rows in `guarded`. */
  readonly isRestricted: boolean;
  isRevoked: boolean;
}

/** The table `t<id>`, with the views `v<id>` and `g<id>` and the functions `f<id>` and `w<id>`, in the schema `app`. */
export interface Objects {
  readonly id: number;
  readonly creator: Login;
}

export function hasSessionRole({ mode, hasStableRole }: Login): boolean {
  return mode === "admin" || (mode === "readwrite" && hasStableRole);
}

/** Both create objects as the same role, or `login` follows `creator` without a change of mode. */
function continues(login: Login, creator: Login): boolean {
  if (login.mode !== creator.mode) return false;
  if (login.mode === "admin") return true;
  const follows = login.period === creator.period && login.index >= creator.index;
  return login.access === creator.access && (hasSessionRole(login) || follows);
}

/** The valid earlier logins whose grants by name a login has. */
export function lendersOf(login: Login, logins: readonly Login[]): Login[] {
  if (hasSessionRole(login)) return [];
  return logins.filter((other) => other !== login && !other.isRevoked && continues(login, other));
}

/** A function writes to another role's table while its creator could, or a successor in the same mode can. */
function functionWrites({ creator }: Objects, logins: readonly Login[]): boolean {
  const { mode, access, period } = creator;
  if (mode !== "readwrite" || hasSessionRole(creator)) return hasSessionRole(creator);
  return logins.some((login) => !login.isRevoked && login.access === access && login.period === period);
}

export function rightsOf(login: Login, { creator }: Objects) {
  // Only these modes give default privileges to the other logins.
  const isShared = creator.mode === "readwrite" || creator.mode === "admin";
  const alters = continues(login, creator) || (login.mode === "admin" && (isShared || creator.isRevoked));
  const reads = alters || (isShared && login.mode !== "connect");
  return { alters, reads, writes: alters || (isShared && login.mode === "readwrite") };
}

export async function connected<T>(
  env: DatabaseEnvironment,
  task: (client: Client) => Promise<T>,
): Promise<T> {
  const { PGHOST: host, PGPORT, PGUSER: user, PGPASSWORD: password, PGDATABASE: database } = env;
  const client = new Client({ host, port: Number(PGPORT), user, password, database, ssl: false });
  await client.connect();
  return task(client).finally(() => client.end());
}

/**
 * The view, the first function and the foreign key use the latest table that the login has from a predecessor. That table
 * also gets a serial column, which every insert then needs.
 */
export async function createObjects(client: Client, creator: Login, all: Objects[]): Promise<void> {
  const id = all.length;
  const earlier = `app.t${all.findLast((objects) => continues(creator, objects.creator))?.id ?? id}`;
  await client.query(`
    CREATE TABLE app.t${id} (n int PRIMARY KEY, serial serial, parent int REFERENCES ${earlier});
    INSERT INTO app.t${id} (n, parent) VALUES (1, 1);
    CREATE VIEW app.v${id} AS SELECT own.n FROM app.t${id} own, ${earlier};
    CREATE VIEW app.g${id} AS TABLE app.guarded;
    CREATE FUNCTION app.f${id}() RETURNS SETOF int LANGUAGE sql SECURITY DEFINER
      AS 'UPDATE ${earlier} SET n = n RETURNING n';
    CREATE FUNCTION app.w${id}() RETURNS SETOF int LANGUAGE sql SECURITY DEFINER
      AS 'UPDATE app.private SET n = n RETURNING n';
    ALTER TABLE ${earlier} ADD added${id} serial`);
  all.push({ id, creator });
}

export interface Database {
  /** Each login `<index>` was granted the function `lent<index>` by name. */
  readonly logins: readonly Login[];
  readonly objects: readonly Objects[];
  /** The `admin` logins have the rights of its owner. */
  readonly isOwnedByAdmins: boolean;
}

/** Runs statements as a login, and undoes them. */
export async function checkRights(
  client: Client,
  login: Login,
  { logins, objects: all, isOwnedByAdmins }: Database,
): Promise<void> {
  async function expect(statement: string, expected: number | "denied", about = ""): Promise<void> {
    await client.query("BEGIN");
    const result = await client.query(statement).then(
      ({ rowCount }) => rowCount ?? 0,
      (error: unknown) =>
        error instanceof DatabaseError && error.code === insufficientPrivilege ? "denied" : String(error),
    );
    await client.query("ROLLBACK");
    assert.equal(result, expected, `${statement} as ${describe(login)}${about}: ${result}`);
  }
  const visibleRows = ({ isRestricted, mode }: Login) => (isRestricted && mode !== "admin" ? 1 : 3);

  await expect("TABLE app.guarded", visibleRows(login));
  await expect("TABLE app.private", login.mode === "connect" ? "denied" : 1);
  await expect("DELETE FROM app.private", ["readwrite", "admin"].includes(login.mode) ? 1 : "denied");
  if (!hasSessionRole(login)) await expect("SELECT WHERE current_user = session_user", 1);
  const alterDatabase = `ALTER DATABASE "${login.env["PGDATABASE"]}" SET work_mem = '8MB'`;
  await expect(alterDatabase, login.mode === "admin" && isOwnedByAdmins ? 0 : "denied");
  const named = [...(hasSessionRole(login) ? [] : [login]), ...lendersOf(login, logins)];
  for (const other of logins)
    await expect(
      `SELECT app.lent${other.index}()`,
      login.mode === "admin" || named.includes(other) ? 1 : "denied",
    );
  for (const objects of all) {
    const { id, creator } = objects;
    const { reads, writes, alters } = rightsOf(login, objects);
    const about = `, created by ${describe(creator)}`;
    await expect(`TABLE app.t${id}`, reads ? 1 : "denied", about);
    await expect(`TABLE app.v${id}`, reads ? 1 : "denied", about);
    await expect(`TABLE app.g${id}`, reads ? visibleRows(creator) : "denied", about);
    await expect(`INSERT INTO app.t${id} (n, parent) VALUES (2, 1)`, writes ? 1 : "denied", about);
    await expect(`ALTER TABLE app.t${id} ADD m int`, alters ? 0 : "denied", about);
    await expect(`ALTER FUNCTION app.f${id} COST 5`, alters ? 0 : "denied", about);
    await expect(`SELECT app.w${id}()`, functionWrites(objects, logins) ? 1 : "denied", about);
    if (alters) await expect(`SELECT app.f${id}()`, 1, about);
  }
}

function describe({ index, access, mode, isRevoked }: Login): string {
  return `${isRevoked ? "revoked " : ""}login ${index} (${access}, ${mode})`;
}
