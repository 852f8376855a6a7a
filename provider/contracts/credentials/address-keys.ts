/** Matches driver keys such as `bucketName` and Secret keys such as `AWS_ENDPOINT_URL_S3`. */
const addressKey = /(?:endpoint|endpointurl|endpointurls3|region|bucketname|containername|bucket|pathstyle)$/;

/** Matches the last word of keys such as `PGHOST`, `dbPort` and `sslmode`. */
const locationWord = /^(?:pg)?(?:host|hostname|hostaddr|port|database|dbname|sslmode)$/;

/** Splits `dbPort`, `DB_PORT` and `db.port` alike. */
const wordBoundary = /[^A-Za-z0-9]+|(?<=[a-z0-9])(?=[A-Z])/;

/** True for a credential key that only locates a bucket or database. Masking it would make messages unreadable. */
export function isAddressKey(key: string): boolean {
  const last = key
    .split(wordBoundary)
    .filter((word) => word !== "")
    .at(-1);
  return (
    locationWord.test((last ?? "").toLowerCase()) ||
    addressKey.test(key.toLowerCase().replaceAll(/[^a-z0-9]/g, ""))
  );
}
