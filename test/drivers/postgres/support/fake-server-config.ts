import type { ServerConfig } from "../../../../drivers/postgres/config";

/** The fake server's administrator password. It must never appear in output. */
export const SECRET = "secret-of-the-administrator";

/** Driver configuration for a fake server. */
export function fakeServerConfig(port: number): ServerConfig {
  return {
    host: "127.0.0.1",
    port,
    user: "admin",
    password: SECRET,
    maintenanceDatabase: "maintenance",
    sslMode: "disable",
    certificateAuthorities: undefined,
    client: { host: "db.example.org", port: 5433, sslMode: "verify-full" },
  };
}

/** The same configuration as environment variables. */
export function fakeServerEnv(port: number): Readonly<Record<string, string>> {
  return {
    PGHOST: "127.0.0.1",
    PGPORT: `${port}`,
    PGUSER: "admin",
    PGPASSWORD: SECRET,
    PGSSLMODE: "disable",
  };
}
