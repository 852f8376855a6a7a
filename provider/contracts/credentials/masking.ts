import { secretsWithin } from "../../util/secrets/address-password";
import type { Logger } from "../../util/logger";
import { isSecretName, wordsOf } from "../../util/secrets/secret-names";
import { isRecord, secretOutput, tryParseJson } from "../../util/values";

/** Matches driver keys such as `bucketName` and Secret keys such as `AWS_ENDPOINT_URL_S3`. */
const addressKey =
  /(?:endpoint|endpointurl|endpointurls3|region|bucketname|containername|bucket|bucketprefix|^prefix|pathstyle|addressingstyle|certificateauthority|rolearn|roleid|^databaserole|audience|expiryts)$/;

/** Matches the last word of keys such as `PGHOST`, `dbPort` and `sslmode`. */
const locationWord = /^(?:pg)?(?:host|hostname|hostaddr|port|database|dbname|sslmode|sslrootcert)$/;

/** True for a credential key that only locates a bucket, database or role, or dates a token. Masking it would make messages unreadable. */
export function isAddressKey(key: string): boolean {
  return (
    key.startsWith("BUCKET_NAME_") ||
    locationWord.test(wordsOf(key).at(-1) ?? "") ||
    addressKey.test(key.toLowerCase().replaceAll(/[^a-z0-9]/g, ""))
  );
}

/** Users can store the endpoint under any key. */
const origin = /^https?:\/\/[\w.-]+(:\d+)?$/;

/**
 * Masks credentials in all later messages. In addresses, only embedded passwords are masked.
 *
 * @param names Public names of the resource, which a driver may repeat among the credentials. A Secret does not know
 * the ID of its account. For a database that is the user name, which advice must be able to name in SQL.
 */
export function rememberCredentials(
  log: Logger,
  values: Readonly<Record<string, string>>,
  names: readonly (string | null)[] = [values["PGUSER"] ?? null],
): void {
  const entries = Object.entries(values);
  const addresses = new Set(entries.flatMap(addressesIn));
  for (const [key, value] of entries) {
    // `secretKeys` can copy an address to any key. A password that happens to equal an address stays masked.
    const isAddress = isAddressKey(key) || origin.test(value) || (addresses.has(value) && !isSecretName(key));
    const secrets = [...(isAddress ? [] : [value]), ...secretsWithin(value)];
    for (const secret of secrets) if (!names.includes(secret)) log.secrets.remember(secret);
  }
}

/** The addresses in an entry, which can be a JSON document such as `BucketInfo`. */
function addressesIn([key, value]: [string, unknown]): string[] {
  if (typeof value === "string" && isAddressKey(key)) return [value];
  const document = typeof value === "string" && value.startsWith("{") ? tryParseJson(value) : value;
  return isRecord(document) ? Object.entries(document).flatMap(addressesIn) : [];
}

/** Marks an output as secret if any address in it contains a password or a signature. */
export function addressOutput<T>(value: T): T {
  return embedsSecret(value) ? secretOutput(value) : value;
}

function embedsSecret(value: unknown): boolean {
  if (typeof value === "string") return secretsWithin(value).length > 0;
  if (Array.isArray(value)) return value.some(embedsSecret);
  return isRecord(value) && Object.values(value).some(embedsSecret);
}
