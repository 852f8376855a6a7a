import { withoutNulls } from "../../util/values";
import { postgresLocation, postgresVariables, type PostgresSettings } from "../postgres-settings";
import {
  credentialsOf,
  overridePrefix,
  requireCredentials,
  type Credentials,
  type CredentialSource,
} from "./credential-source";

/** These may belong to another server, or to an application. */
const foreignVariable = /^PG|^POSTGRES_DRIVER_(?!LOG_LEVEL$)|_PASSWORD$/;

/**
 * The variables that configure `deployment-driver-postgres` for a server. Those that are `undefined` are not inherited.
 *
 * @param administrator The credentials that were read for `credentialsFromSecret`.
 * @throws ConnectFailure if a variable with credentials is missing.
 */
export function postgresEnvironment(
  postgres: PostgresSettings,
  administrator = requireCredentials(postgresSource(postgres)),
): Record<string, string | undefined> {
  const environment: Record<string, string | undefined> = {};
  for (const name of Object.keys(process.env)) if (foreignVariable.test(name)) environment[name] = undefined;
  const values = { ...postgres, ...administrator };
  for (const [key, name] of Object.entries(postgresVariables))
    environment[name] = values[key as keyof typeof postgresVariables]?.toString();
  return environment;
}

/** The values to mask in the driver's output. */
export function postgresSecrets(postgres: PostgresSettings, administrator?: Credentials): string[] {
  const { password, clientKey = postgres.clientKey } =
    administrator ?? credentialsOf(postgresSource(postgres));
  return [password, clientKey].filter((value) => typeof value === "string");
}

export function postgresSource(postgres: PostgresSettings): CredentialSource {
  const { user, password, clientCertificate, credentialsFromEnv, credentialsFromSecret } =
    withoutNulls(postgres);
  const needsPassword = clientCertificate === undefined || password !== undefined;
  return {
    input: "postgres",
    required: [
      ...(user === undefined ? (["user"] as const) : []),
      ...(needsPassword ? (["password"] as const) : []),
    ],
    optional: ["password"],
    inline: { password },
    prefix: password === undefined ? credentialsFromEnv : overridePrefix(postgresLocation(postgres), user),
    secret: credentialsFromSecret,
  };
}
