// Finds the administrator's credentials for a bundled driver.
import { environmentTexts } from "../../util/errors/environment-texts";
import { canonical, nonEmpty, sha256, withoutLineEnd } from "../../util/values";
import { ConnectFailure } from "../connect/connect-failure";
import type { SecretSettings } from "../service/settings";

/** The suffix of each credential's variable under `credentialsFromEnv`. */
export const credentialSuffixes = {
  accessKeyId: "_ACCESS_KEY_ID",
  secretAccessKey: "_SECRET_ACCESS_KEY",
  sessionToken: "_SESSION_TOKEN",
  adminToken: "_ADMIN_TOKEN",
  user: "_USER",
  password: "_PASSWORD",
} as const;

type Credential = keyof typeof credentialSuffixes;

/** Only a Secret supplies a client certificate. */
export type Credentials = Partial<Record<Credential | "clientCertificate" | "clientKey", string | undefined>>;

/** Where a Driver's `s3` or `postgres` takes its credentials from. */
export interface CredentialSource {
  readonly input: "s3" | "postgres";
  readonly required: readonly Credential[];
  readonly optional?: readonly Credential[];
  readonly inline: Credentials;
  /** Of the variables that take precedence over `inline`. */
  readonly prefix: string | undefined;
  readonly secret: SecretSettings | undefined;
}

/**
 * `destroy` runs no program and would use credentials from the state even after they expired. They can be overridden
 * under a prefix that is specific to the store and the administrator.
 */
export function overridePrefix(location: unknown, administrator: string | undefined): string {
  const hash = sha256(canonical([location, administrator]));
  return `PULUMI_COSI_${hash.slice(0, 6).toUpperCase()}`;
}

export function credentialsOf(source: CredentialSource): Credentials {
  return fromEnvironment(source) ?? source.inline;
}

/** @throws ConnectFailure if a variable is missing. */
export function requireCredentials(source: CredentialSource): Credentials {
  const credentials = credentialsOf(source);
  const missing = source.required.filter((key) => credentials[key] === undefined);
  if (source.prefix === undefined || missing.length === 0) return credentials;
  throw new ConnectFailure(
    "DriverStartFailed",
    `the store's credentials are ${environmentTexts.noCredentials}`,
    {
      hint: garageAdvice(source) ?? `Set ${variableNames(source, missing)}.`,
    },
  );
}

/** Only the address of the admin API selects Garage, so without it the token is ignored. */
function garageAdvice(source: CredentialSource): string | undefined {
  const token = variableNames(source, ["adminToken"]);
  if (source.input !== "s3" || source.required.includes("adminToken") || !process.env[token])
    return undefined;
  return (
    `To use ${token} with Garage, set s3.adminEndpoint or s3.service.adminPort. ` +
    `For another store, set ${variableNames(source, source.required)}.`
  );
}

/** What to do when the store rejects the credentials; `undefined` if they come from the AWS SDK. */
export function credentialsAdvice(source: CredentialSource): string | undefined {
  const { input, required, secret, prefix } = source;
  if (secret !== undefined) {
    const step =
      input === "s3"
        ? "restart the store so that it reads the new value"
        : "also set the password with ALTER ROLE";
    return `Correct Secret ${secret.namespace}/${secret.name} or ${input}.credentialsFromSecret. If the Secret has changed, ${step}.`;
  }
  if (prefix === undefined || required.length === 0) return undefined;
  const variables = variableNames(source, required);
  if (fromEnvironment(source) !== undefined) return `Correct ${variables}.`;
  const inputs = required.map((key) => `${input}.${key}`).join(" and ");
  return (
    `Correct ${inputs} and run pulumi up. For a destroy, override the stored credentials with ${variables}. ` +
    `If they change between runs, use ${input}.credentialsFromEnv, or pass --run-program with a Node.js program.`
  );
}

function fromEnvironment({ prefix, required, optional = [] }: CredentialSource): Credentials | undefined {
  if (prefix === undefined) return undefined;
  const found: Credentials = {};
  for (const key of [...required, ...optional]) {
    found[key] = nonEmpty(withoutLineEnd(process.env[prefix + credentialSuffixes[key]] ?? ""));
  }
  return Object.values(found).some((value) => value !== undefined) ? found : undefined;
}

function variableNames({ prefix = "" }: CredentialSource, keys: readonly Credential[]): string {
  return keys.map((key) => prefix + credentialSuffixes[key]).join(" and ");
}
