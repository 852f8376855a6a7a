import { createHash } from "node:crypto";
import { oidcKeys, oidcVariables } from "../../contracts/extension/roles";
import { canonical, withoutNulls } from "../../util/values";
import { ConnectFailure } from "../connect/connect-failure";
import {
  credentialSuffixes,
  defaultRegion,
  hasAdminApi,
  s3Variables,
  type S3Credentials,
  type S3Settings,
} from "../s3-settings";
import { objectLocation } from "../service/settings";

type Credential = keyof typeof credentialSuffixes;

/** Inherited by every driver, because they select neither a store nor an identity. */
const neutralVariables = ["AWS_EC2_METADATA_DISABLED", "S3_DRIVER_LOG_LEVEL"];

/**
 * The variables that configure `cosi-driver-s3` for a store. Ambient variables that may belong to another store are
 * `undefined`, which removes them.
 *
 * @param administrator The credentials that were read for `credentialsFromSecret`.
 * @throws ConnectFailure if a variable with credentials is missing.
 */
export function s3Environment(
  given: S3Settings,
  administrator?: S3Credentials,
): Record<string, string | undefined> {
  const { oidc, ...s3 } = withoutNulls(given);
  const credentials = administrator ?? credentialsOf(s3);
  const usesSdkChain = s3.credentialsFromSecret === undefined && overridePrefix(s3) === undefined;
  const missing = usesSdkChain ? [] : requiredCredentials(s3).filter((key) => credentials[key] === undefined);
  if (missing.length > 0) {
    throw new ConnectFailure(
      "DriverStartFailed",
      "the store's credentials are missing from the environment",
      {
        hint: `Set ${variableNames(s3, missing)}.`,
      },
    );
  }
  const isForeign = (name: string): boolean => {
    if (neutralVariables.includes(name)) return false;
    if (/^(S3_DRIVER_|AWS_ENDPOINT_URL)/.test(name)) return true;
    const isCredential = Object.values(credentialSuffixes).some((suffix) => name.endsWith(suffix));
    if (!name.startsWith("AWS_")) return isCredential;
    return !usesSdkChain || (isCredential && s3.profile !== undefined);
  };
  const environment: Record<string, string | undefined> = {};
  for (const name of Object.keys(process.env).filter(isForeign)) environment[name] = undefined;
  const values: Record<string, unknown> = {
    region: defaultRegion(s3),
    ...s3,
    ...credentials,
  };
  for (const [key, name] of Object.entries(s3Variables)) {
    const value = values[key];
    if (typeof value === "string" || typeof value === "boolean") environment[name] = String(value);
  }
  if (oidc !== undefined) for (const key of oidcKeys) environment[oidcVariables[key]] = oidc[key];
  return environment;
}

/** The values to mask in the driver's output. A short access key ID, such as "admin", is also an ordinary word. */
export function s3Secrets(s3: S3Settings, administrator?: S3Credentials): string[] {
  const { accessKeyId = "", ...secrets } = administrator ?? credentialsOf(withoutNulls(s3));
  const values = Object.values(secrets).filter((value) => value !== undefined);
  return accessKeyId.length < 8 ? values : [accessKeyId, ...values];
}

/** What to do when the store rejects the credentials; `undefined` if they come from the AWS SDK. */
export function credentialsAdvice(given: S3Settings): string | undefined {
  const s3 = withoutNulls(given);
  if (s3.credentialsFromSecret !== undefined) {
    const { namespace, name } = s3.credentialsFromSecret;
    return `Correct Secret ${namespace}/${name} or s3.credentialsFromSecret. If the Secret has changed, restart the store so that it reads the new value.`;
  }
  if (overridePrefix(s3) === undefined) return undefined;
  const required = requiredCredentials(s3);
  const variables = variableNames(s3, required);
  if (credentialsFromEnvironment(s3) !== undefined) return `Correct ${variables}.`;
  const inputs = required.map((key) => `s3.${key}`).join(" and ");
  return `Correct ${inputs} and run pulumi up. For a destroy, override the stored credentials with ${variables}.`;
}

function credentialsOf(s3: S3Settings): S3Credentials {
  const { accessKeyId, secretAccessKey, sessionToken, adminToken } = s3;
  return credentialsFromEnvironment(s3) ?? { accessKeyId, secretAccessKey, sessionToken, adminToken };
}

function credentialsFromEnvironment(s3: S3Settings): S3Credentials | undefined {
  const prefix = overridePrefix(s3);
  if (prefix === undefined) return undefined;
  const found: S3Credentials = {};
  for (const key of [...requiredCredentials(s3), "sessionToken" as const]) {
    const value = process.env[prefix + credentialSuffixes[key]];
    found[key] = value === "" ? undefined : value;
  }
  return Object.values(found).some((value) => value !== undefined) ? found : undefined;
}

/**
 * `destroy` runs no program and would use credentials from the state even after they expired. They can be overridden
 * under a prefix that is specific to the store and the key.
 */
function overridePrefix({
  credentialsFromEnv,
  endpoint,
  service,
  accessKeyId,
  adminToken,
}: S3Settings): string | undefined {
  if (accessKeyId === undefined && adminToken === undefined) return credentialsFromEnv;
  const hash = createHash("sha256")
    .update(canonical([endpoint ?? objectLocation(service), accessKeyId]))
    .digest("hex");
  return `PULUMI_COSI_${hash.slice(0, 6).toUpperCase()}`;
}

function requiredCredentials(s3: S3Settings): Credential[] {
  return hasAdminApi(s3) ? ["adminToken"] : ["accessKeyId", "secretAccessKey"];
}

function variableNames(s3: S3Settings, keys: readonly Credential[]): string {
  return keys.map((key) => `${overridePrefix(s3) ?? ""}${credentialSuffixes[key]}`).join(" and ");
}
