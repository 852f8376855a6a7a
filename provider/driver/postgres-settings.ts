import { isRecord } from "../util/values";
import { objectLocation, type SecretSettings, type ServiceSettings } from "./service/settings";

/** The variable of `deployment-driver-postgres` for each setting. */
export const postgresVariables = {
  host: "PGHOST",
  port: "PGPORT",
  sslMode: "PGSSLMODE",
  caFile: "PGSSLROOTCERT",
  caBundle: "POSTGRES_DRIVER_CA_BUNDLE",
  user: "PGUSER",
  password: "PGPASSWORD",
  clientHost: "POSTGRES_DRIVER_CLIENT_HOST",
  clientPort: "POSTGRES_DRIVER_CLIENT_PORT",
  clientSslMode: "POSTGRES_DRIVER_CLIENT_SSLMODE",
  allowedExtensions: "POSTGRES_DRIVER_ALLOWED_EXTENSIONS",
} as const;

type Setting = keyof typeof postgresVariables;

/** The resolved `PostgresServerArgs`. */
export type PostgresSettings = Partial<
  Record<Exclude<Setting, "port" | "clientPort" | "allowedExtensions"> | "credentialsFromEnv", string> & {
    port: number;
    clientPort: number;
    allowedExtensions: string[];
    service: ServiceSettings;
    credentialsFromSecret: SecretSettings & Partial<Record<"userKey" | "passwordKey", string>>;
  }
>;

/** A setting of the bundled driver as the text of its variable, if the program configures it. */
export function postgresSetting(
  { postgres, environment }: { postgres?: PostgresSettings; environment?: Record<string, string> },
  name: Setting,
): string | undefined {
  return postgres?.[name]?.toString() ?? environment?.[postgresVariables[name]];
}

/** The settings that locate the server. Absent or unknown settings are returned unchanged. */
export function postgresLocation(settings: PostgresSettings | undefined): unknown {
  if (!isRecord(settings)) return settings;
  return objectLocation(settings.service) ?? [settings.host, settings.port ?? 5432];
}

/** Replaces the driver's variables in a message with the `postgres` inputs. */
export function withPostgresInputs(message: string, { service }: PostgresSettings): string {
  return message.replace(
    /\b(PG[A-Z]+|POSTGRES_DRIVER_\w+)(?:=([\w-]+))?/g,
    (text, variable, value?: string) => {
      const key = Object.entries(postgresVariables).find(([, name]) => name === variable)?.[0];
      if (key === undefined) return text;
      const input = `postgres.${key === "host" && service ? "service" : key}`;
      return value === undefined ? input : `${input} to "${value}"`;
    },
  );
}
