/** The address and administrator of a PostgreSQL server. */
export interface PostgresAccess {
  readonly host: string;
  readonly port: number;
  /** A superuser, or a role with CREATEDB and CREATEROLE. */
  readonly user: string;
  readonly password: string;
}

/** A PostgreSQL server for tests and examples. */
export interface Postgres extends PostgresAccess {
  /** False if `PULUMI_COSI_TEST_POSTGRES_HOST` selects an existing server. */
  readonly local: boolean;
  /** The administrator's environment for the bundled driver or a libpq client. */
  readonly environment: Readonly<Record<string, string>>;
  /** Stops a local server and deletes its data. Does nothing for an existing server. */
  readonly stop: () => Promise<void>;
}

/** The libpq variables for an administrator connection without TLS. */
export function environmentOf({
  host,
  port,
  user,
  password,
}: PostgresAccess): Readonly<Record<string, string>> {
  return { PGHOST: host, PGPORT: `${port}`, PGUSER: user, PGPASSWORD: password, PGSSLMODE: "disable" };
}
