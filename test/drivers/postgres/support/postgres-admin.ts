import { randomBytes } from "node:crypto";
import { setTimeout } from "node:timers/promises";
import { Client, escapeIdentifier, escapeLiteral } from "pg";
import type { DriverGrantDeploymentAccessResponse } from "../../../../gen/deployment.v1alpha1/deployment/v1alpha1/deployment";
import type { PostgresAccess } from "../../../../tools/local/postgres-access";

export interface Login {
  readonly database: string;
  readonly user: string;
  readonly password: string;
}

/** Inspects and modifies a real server as its administrator, bypassing the driver. */
export class PostgresAdmin {
  /** Prefixes all names of one test file, because the server may have other databases. */
  readonly #prefix = `t${randomBytes(4).toString("hex")}`;
  #count = 0;

  constructor(private readonly access: PostgresAccess) {}

  /** Returns a unique name. */
  name(): string {
    return `${this.#prefix}-${++this.#count}`;
  }

  /** Runs a query in a database and returns its rows. */
  async query(text: string, database = "postgres"): Promise<Record<string, unknown>[]> {
    const { user, password } = this.access;
    return this.queryAs({ database, user, password }, text);
  }

  /** Runs a query as another user and returns its rows. */
  async queryAs(login: Login, text: string): Promise<Record<string, unknown>[]> {
    const client = await this.connect(login);
    try {
      return (await client.query<Record<string, unknown>>(text)).rows;
    } finally {
      await client.end();
    }
  }

  async connect(login: Login): Promise<Client> {
    const { host, port } = this.access;
    const client = new Client({ host, port, ssl: false, ...login });
    client.on("error", () => undefined);
    await client.connect();
    return client;
  }

  /** Runs a statement as a user. Returns the server's error code, or undefined on success. */
  async errorCodeOf(login: Login, text = "SELECT 1"): Promise<string | undefined> {
    return this.queryAs(login, text).then(
      () => undefined,
      (error: unknown) =>
        error instanceof Error && "code" in error ? String(error.code) : `no code: ${String(error)}`,
    );
  }

  /** Runs an action while pg_hba.conf rejects a login, as it does outside the Pods' network. Needs a local server. */
  rejecting<T>(login: Login, action: () => Promise<T>): Promise<T> {
    return this.#withRule(login, "reject", "28000", action);
  }

  /** Runs an action while pg_hba.conf asks a login for no password, as the official image does on loopback. */
  trusting<T>(login: Login, action: () => Promise<T>): Promise<T> {
    return this.#withRule({ ...login, password: "wrong" }, "trust", undefined, action);
  }

  /** @param code The result of the login while the rule is in force. */
  async #withRule<T>(
    login: Login,
    method: string,
    code: string | undefined,
    action: () => Promise<T>,
  ): Promise<T> {
    const [{ file, rules } = {}] = await this.query(
      "SELECT current_setting('hba_file') AS file, pg_read_file(current_setting('hba_file')) AS rules",
    );
    const load = async (text: string, hasRule: boolean) => {
      await this.query(
        `COPY (SELECT regexp_split_to_table(${escapeLiteral(text)}, '\\n')) TO ${escapeLiteral(String(file))};
          SELECT pg_reload_conf()`,
      );
      while (((await this.errorCodeOf(login)) === code) !== hasRule) await setTimeout(50);
    };
    await load(`host all "${login.user}" all ${method}\n${String(rules)}`, true);
    return action().finally(() => load(String(rules), false));
  }

  async databases(name: string): Promise<number> {
    return (await this.query(`SELECT FROM pg_database WHERE datname = '${name}'`)).length;
  }

  /** Lists the roles whose record names the deployment or whose name contains the text. */
  async roles(text: string): Promise<string[]> {
    const rows = await this.query(
      `SELECT rolname FROM pg_roles WHERE rolname LIKE '%${text}%'
        OR shobj_description(oid, 'pg_authid') LIKE '%"${text}"%' ORDER BY 1`,
    );
    return rows.map(({ rolname }) => String(rolname));
  }

  /** Takes a snapshot of a database and its roles, to check that a call changed nothing. */
  async snapshot(name: string): Promise<unknown> {
    const database = await this.query(
      `SELECT d.*, shobj_description(oid, 'pg_database') FROM pg_database d WHERE datname = '${name}'`,
    );
    const roles = await this.query(
      `SELECT a.*, shobj_description(oid, 'pg_authid') FROM pg_authid a WHERE rolname LIKE '%${name}%' ORDER BY 1`,
    );
    const members = await this.query("SELECT * FROM pg_auth_members ORDER BY 1");
    return { database, roles, members };
  }

  /** Removes every database and role of this test file. */
  async cleanUp(): Promise<void> {
    const like = `LIKE '%${this.#prefix}%'`;
    for (const { datname } of await this.query(`SELECT datname FROM pg_database WHERE datname ${like}`)) {
      await this.query(`DROP DATABASE ${escapeIdentifier(String(datname))} WITH (FORCE)`);
    }
    for (const { rolname } of await this.query(`SELECT rolname FROM pg_roles WHERE rolname ${like}`)) {
      const role = escapeIdentifier(String(rolname));
      await this.query(`DROP OWNED BY ${role}; DROP ROLE ${role}`);
    }
  }
}

/** Extracts the login from a grant response. */
export function loginOf({ credentials }: DriverGrantDeploymentAccessResponse): Login {
  const secrets = credentials.get("postgres")?.secrets;
  const value = (key: string) => secrets?.get(key) ?? "";
  return { database: value("PGDATABASE"), user: value("PGUSER"), password: value("PGPASSWORD") };
}
