import type { DriverGrantBucketAccessResponse } from "../../gen/cosi.v1alpha1/cosi/v1alpha1/cosi";
import { isAddressKey } from "../../provider/contracts/credentials/masking";
import { secretsWithin } from "../../provider/util/secrets/address-password";
import { hasSecretWord, isPath, isOrdinary } from "../../provider/util/secrets/secret-names";

/** Key IDs and user names are not secret on their own, and drivers log them. */
const identityKey = /^accesskeyid$|user(?:_?name)?$/i;
/** Keys that hold a database's address. */
const locationKey = /(?:host|hostaddr|port|database|dbname|db_name|sslmode)$/i;
const secretKey = /pass|pwd|secret|token|private/i;
/** Metadata about a secret, which accounts may share. */
const metadataKey =
  /(?:file|path|type|mode|method|prefix|expir(?:y|es|ation)(?:[_-]?(?:at|in|on|ts))?|ttl|version|policy|audience|issuer|scopes?|algorithm|encryption)$/i;
const nameKey = /(?:name|id)$/i;
const address = /^[a-z][a-z0-9+.-]*:\/\//i;
/** Shorter values are only masked if their key suggests a secret. */
const shortestUnnamed = 8;

type Granted = Pick<DriverGrantBucketAccessResponse, "credentials">;
type Entry = readonly [key: string, value: string];

/** Excludes addresses, which accounts share. */
function secretEntries({ credentials }: Granted): Entry[] {
  return [...credentials.values()].flatMap(({ secrets }) =>
    [...secrets].filter(([key, value]) => value !== "" && !isAddressKey(key) && !locationKey.test(key)),
  );
}

function isSecret([key, value]: Entry): boolean {
  if (!secretKey.test(key) && !hasSecretWord(key)) return false;
  if (metadataKey.test(key) || nameKey.test(key)) return false;
  return !address.test(value) && !isPath(value);
}

function hiddenEntries(granted: Granted): Entry[] {
  return secretEntries(granted).filter((entry) => {
    const [key, value] = entry;
    if (isOrdinary(value)) return false;
    return isSecret(entry) || (value.length >= shortestUnnamed && !metadataKey.test(key) && !isPath(value));
  });
}

/** Values that must be masked in the report. */
export function secretValues(granted: Granted): string[] {
  return [...hiddenEntries(granted).map(([, value]) => value), ...passwords(granted)];
}

/** Values that the driver must not log. */
export function unloggableValues(granted: Granted): string[] {
  const values = hiddenEntries(granted).flatMap(([key, value]) => (identityKey.test(key) ? [] : [value]));
  return [...values, ...passwords(granted)];
}

/** A string for comparing the credentials of two grants. `undefined` if there are none. */
export function credentialOf(granted: Granted): string | undefined {
  const entries = secretEntries(granted).map(([key, value]) => JSON.stringify([key.toLowerCase(), value]));
  return entries.length === 0 ? undefined : entries.sort().join();
}

/** Passwords, tokens and secret keys, recognized by their key names. */
export function passwordValues(granted: Granted): string[] {
  const values = secretEntries(granted).flatMap((entry) => (isSecret(entry) ? [entry[1]] : []));
  return [...new Set([...values, ...passwords(granted)])];
}

/** Passwords within addresses: `postgres://user:password@host/database`. */
function passwords({ credentials }: Granted): string[] {
  return [...credentials.values()].flatMap(({ secrets }) => [...secrets.values()].flatMap(secretsWithin));
}
