import type { CredentialDetails } from "../../../../gen/deployment.v1alpha1/deployment/v1alpha1/deployment";
import { caKey, loginVariables } from "../../../../provider/contracts/credentials/postgres";
import { mapBytes, maximumMapBytes } from "../../../../provider/contracts/fields/limits";
import type { ClientConfig } from "../../config";
import type { Grant } from "../../core/accounts";

/** Returns the credentials as libpq variables and as a URL. */
export function postgresCredentials(
  client: ClientConfig,
  database: string,
  { accountId: user, password, role }: Grant,
): CredentialDetails {
  const secrets = new Map(Object.entries(loginVariables({ ...client, database, user, password, role })));
  // pulumi-cosi adds a larger CA itself, from the Driver's settings.
  if (mapBytes(secrets) > maximumMapBytes) secrets.delete(caKey);
  return { secrets };
}
