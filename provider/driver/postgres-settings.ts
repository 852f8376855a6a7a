import { isRecord } from "../util/values";
import { objectLocation, type CaSecret, type SecretSettings, type ServiceSettings } from "./service/settings";

/** The variable of `deployment-driver-postgres` for each setting. */
export const postgresVariables = {
  host: "PGHOST",
  port: "PGPORT",
  sslMode: "PGSSLMODE",
  caFile: "PGSSLROOTCERT",
  caBundle: "POSTGRES_DRIVER_CA_BUNDLE",
  user: "PGUSER",
  password: "PGPASSWORD",
  clientCertificate: "POSTGRES_DRIVER_CERTIFICATE",
  clientKey: "POSTGRES_DRIVER_PRIVATE_KEY",
  sendPlainPasswords: "POSTGRES_DRIVER_SEND_PLAIN_PASSWORDS",
  clientHost: "POSTGRES_DRIVER_CLIENT_HOST",
  clientPort: "POSTGRES_DRIVER_CLIENT_PORT",
  clientSslMode: "POSTGRES_DRIVER_CLIENT_SSLMODE",
  allowedExtensions: "POSTGRES_DRIVER_ALLOWED_EXTENSIONS",
} as const;

type Setting = keyof typeof postgresVariables;

/** The resolved `PostgresServerArgs`. */
export type PostgresSettings = Partial<
  Record<
    | Exclude<Setting, "port" | "clientPort" | "allowedExtensions" | "sendPlainPasswords">
    | "credentialsFromEnv",
    string
  > & {
    port: number;
    clientPort: number;
    allowedExtensions: string[];
    sendPlainPasswords: boolean;
    caFromSecret: CaSecret;
    service: ServiceSettings;
    credentialsFromSecret: SecretSettings &
      Partial<Record<"userKey" | "passwordKey" | "clientCertificateKey" | "clientKeyKey", string>>;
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
export function withPostgresInputs(
  message: string,
  { service, caFromSecret, caBundle, credentialsFromSecret, clientCertificate }: PostgresSettings,
): string {
  const substitutes: Readonly<Record<string, string>> = {
    ...(service && { host: "service" }),
    ...(caBundle && { caFile: "caBundle" }),
    ...(caFromSecret && { caFile: "caFromSecret" }),
    ...(credentialsFromSecret && { password: "credentialsFromSecret.passwordKey" }),
    ...(credentialsFromSecret &&
      !clientCertificate && {
        clientCertificate: "credentialsFromSecret.clientCertificateKey",
        clientKey: "credentialsFromSecret.clientKeyKey",
      }),
  };
  return message.replace(
    /\b(PG[A-Z]+|POSTGRES_DRIVER_\w+)(?:=([\w-]+))?/g,
    (text, variable, value?: string) => {
      const key = Object.entries(postgresVariables).find(([, name]) => name === variable)?.[0];
      if (key === undefined) return text;
      const input = `postgres.${substitutes[key] ?? key}`;
      return value === undefined
        ? input
        : `${input} to ${key === "sendPlainPasswords" ? value : `"${value}"`}`;
    },
  );
}
