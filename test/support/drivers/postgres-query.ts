import assert from "node:assert/strict";
import { Client } from "pg";
import type { PostgresAccess } from "../../../tools/local/postgres-access";

/** The SQLSTATE codes for a denied operation and a rejected login. */
export const insufficientPrivilege = "42501";
export const refusedLogin = /^28/;

/** The libpq variables that a workload receives. */
export type DatabaseEnvironment = Readonly<Record<string, string>>;

/**
 * Runs a statement using only a workload's environment.
 *
 * @param database Overrides the environment's database.
 */
export function queryAs(env: DatabaseEnvironment, sql: string, database?: string): Promise<unknown[]> {
  const access = {
    host: env["PGHOST"] ?? "",
    port: Number(env["PGPORT"]),
    user: env["PGUSER"] ?? "",
    password: env["PGPASSWORD"] ?? "",
  };
  return query(access, sql, database ?? env["PGDATABASE"] ?? "");
}

/** Runs a statement and returns its rows. */
export async function query(
  { host, port, user, password }: PostgresAccess,
  sql: string,
  database = "postgres",
): Promise<unknown[]> {
  const client = new Client({ host, port, user, password, database, ssl: false });
  await client.connect();
  try {
    return (await client.query<Record<string, unknown>>(sql)).rows;
  } finally {
    await client.end();
  }
}

/** The SQL that a message tells its reader to run. */
export function statementsIn(message = ""): string {
  return /run `([A-Z][^`]+)`/.exec(message)?.[1] ?? assert.fail(`No SQL in: ${message}`);
}

/** Creates the tables `<prefix>1` and so on, each with an index, a sequence and a TOAST table, in its own transaction. */
export function createTables(prefix: string, count: number): string {
  return `DO $$ BEGIN FOR n IN 1..${count} LOOP
    EXECUTE format('CREATE TABLE ${prefix}%s (id serial PRIMARY KEY, note text)', n); COMMIT; END LOOP; END $$`;
}

/** Lists the databases and roles created on a dedicated server since the start. */
export class PostgresContents {
  #before = new Set<string>();

  private constructor(private readonly access: PostgresAccess) {}

  static async of(access: PostgresAccess): Promise<PostgresContents> {
    const contents = new PostgresContents(access);
    contents.#before = new Set([...(await contents.databases()), ...(await contents.roles())]);
    return contents;
  }

  databases(): Promise<string[]> {
    return this.#names("SELECT datname AS name FROM pg_database");
  }

  /** All roles, including those that cannot log in. */
  roles(): Promise<string[]> {
    return this.#names("SELECT rolname AS name FROM pg_roles");
  }

  /** The roles that can log in. */
  logins(): Promise<string[]> {
    return this.#names("SELECT rolname AS name FROM pg_roles WHERE rolcanlogin");
  }

  async #names(sql: string): Promise<string[]> {
    const rows = (await query(this.access, sql)) as { name: string }[];
    return rows
      .map(({ name }) => name)
      .filter((name) => !this.#before.has(name))
      .sort();
  }
}
