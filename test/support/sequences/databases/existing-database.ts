// A database and a role that were made by hand, for the tests of `existingDatabase`.
import assert from "node:assert/strict";
import { query, type DatabaseEnvironment } from "../../drivers/postgres-query";
import { appDatabase, type DatabaseStack } from "./database-stack";

const password = "first-password";

/** The database and its owner have one name. Its table `pages` is found only through the role's `search_path`. */
export class HandMadeDatabase {
  static #count = 0;

  private constructor(
    private readonly stack: DatabaseStack,
    readonly name: string,
  ) {}

  /** @param isGranted The administrator has the right to grant the role, as the first update's error asks. */
  static async create(stack: DatabaseStack, { isGranted = true } = {}): Promise<HandMadeDatabase> {
    const made = new HandMadeDatabase(stack, `wiki${++HandMadeDatabase.#count}`);
    const { name } = made;
    await made.addRole(name, `LOGIN PASSWORD '${password}'`, { isGranted });
    await made.asSuperuser(`CREATE DATABASE ${name} OWNER ${name}`);
    await made.asSuperuser(
      `ALTER ROLE ${name} SET search_path = app; REVOKE ALL ON DATABASE ${name} FROM PUBLIC`,
    );
    const schema = `SET ROLE ${name}; CREATE SCHEMA app; CREATE TABLE app.pages AS SELECT 'home' AS title`;
    await query(stack.postgres, schema, name);
    return made;
  }

  async addRole(role: string, options = "", { isGranted = true } = {}): Promise<void> {
    await this.asSuperuser(`CREATE ROLE ${role} ${options}`);
    const isNew = (
      await this.asSuperuser("SELECT WHERE current_setting('server_version_num')::int >= 160000")
    ).length;
    if (isGranted && isNew > 0)
      await this.asSuperuser(`GRANT ${role} TO limited WITH ADMIN TRUE, INHERIT FALSE, SET FALSE`);
  }

  asSuperuser(sql: string): Promise<unknown[]> {
    return query(this.stack.postgres, sql);
  }

  /** The application's Secret before the move. */
  get login(): DatabaseEnvironment {
    const { host: PGHOST, port } = this.stack.postgres;
    return { PGHOST, PGPORT: `${port}`, PGDATABASE: this.name, PGUSER: this.name, PGPASSWORD: password };
  }

  /** The `AppDatabase` named `orders` that uses it. */
  declaration(args: object = {}) {
    return appDatabase({ existingDatabase: { name: this.name, role: this.name }, ...args });
  }

  /** The server's roles, memberships, settings, databases and comments. */
  async catalog(): Promise<unknown> {
    const rows = (from: string) => `(SELECT array_agg(t::text ORDER BY t::text) FROM (SELECT ${from}) t)`;
    const [catalog] = await this.asSuperuser(`SELECT ${rows("* FROM pg_authid")} AS roles,
      ${rows("* FROM pg_auth_members")} AS members, ${rows("* FROM pg_db_role_setting")} AS settings,
      ${rows("datname, datdba, datacl, datconnlimit, datallowconn FROM pg_database")} AS databases,
      ${rows("* FROM pg_shdescription")} AS comments`);
    return catalog ?? assert.fail("no catalog");
  }
}
