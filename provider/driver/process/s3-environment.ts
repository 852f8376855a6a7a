import { oidcKeys, oidcVariables } from "../../contracts/extension/roles";
import { withoutNulls } from "../../util/values";
import { s3Credentials, defaultRegion, hasAdminApi, s3Variables, type S3Settings } from "../s3-settings";
import { objectLocation } from "../service/settings";
import {
  credentialsOf,
  credentialSuffixes,
  overridePrefix,
  requireCredentials,
  type Credentials,
  type CredentialSource,
} from "./credential-source";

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
  administrator?: Credentials,
): Record<string, string | undefined> {
  const { oidc, ...s3 } = withoutNulls(given);
  const source = s3Source(s3);
  const credentials = administrator ?? requireCredentials(source);
  const usesSdkChain = source.secret === undefined && source.prefix === undefined;
  const isForeign = (name: string): boolean => {
    if (neutralVariables.includes(name)) return false;
    if (/^(S3_DRIVER_|AWS_ENDPOINT_URL)/.test(name)) return true;
    const isCredential = s3Credentials.some((key) => name.endsWith(credentialSuffixes[key]));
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
export function s3Secrets(s3: S3Settings, administrator?: Credentials): string[] {
  const { accessKeyId = "", ...secrets } = administrator ?? credentialsOf(s3Source(s3));
  const values = Object.values(secrets).filter((value) => value !== undefined);
  return accessKeyId.length < 8 ? values : [accessKeyId, ...values];
}

export function s3Source(given: S3Settings): CredentialSource {
  const s3 = withoutNulls(given);
  const { accessKeyId, secretAccessKey, sessionToken, adminToken } = s3;
  return {
    input: "s3",
    required: hasAdminApi(s3) ? ["adminToken"] : ["accessKeyId", "secretAccessKey"],
    optional: ["sessionToken"],
    inline: { accessKeyId, secretAccessKey, sessionToken, adminToken },
    prefix:
      accessKeyId === undefined && adminToken === undefined
        ? s3.credentialsFromEnv
        : overridePrefix(s3.endpoint ?? objectLocation(s3.service), accessKeyId),
    secret: s3.credentialsFromSecret,
  };
}
