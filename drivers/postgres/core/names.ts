import { isSystemDatabase } from "../../../provider/contracts/extension/database-settings";
import { DriverError } from "../../common/driver-error";
import type { Session } from "./session";

/** NAMEDATALEN - 1. The server silently truncates longer names. */
const MAX_NAME_BYTES = 63;

/** Length limit of names in requests (requirements, "Decided values"). */
const MAX_NAME_CHARACTERS = 63;

/** Invalid as role names, even when quoted. */
const RESERVED_ROLES: readonly string[] = ["public", "none"];

/** @throws DriverError `invalid-argument` */
export function checkDatabaseName(field: string, name: string, maintenanceDatabase: string): void {
  checkName(field, name);
  if (isSystemDatabase(name) || name === maintenanceDatabase) {
    throw new DriverError("invalid-argument", `${field} is reserved for a system database`);
  }
}

/** @throws DriverError `invalid-argument` */
export function checkRoleName(field: string, name: string): void {
  checkName(field, name);
  if (RESERVED_ROLES.includes(name) || name.startsWith("pg_")) {
    throw new DriverError("invalid-argument", `${field} is reserved by PostgreSQL`);
  }
}

function checkName(field: string, name: string): void {
  if (name.length > MAX_NAME_CHARACTERS) {
    throw new DriverError(
      "invalid-argument",
      `${field} has ${name.length} characters, ${MAX_NAME_CHARACTERS} are allowed`,
    );
  }
  const bytes = Buffer.byteLength(name);
  if (bytes > MAX_NAME_BYTES) {
    throw new DriverError(
      "invalid-argument",
      `${field} has ${bytes} bytes, but PostgreSQL allows ${MAX_NAME_BYTES}`,
    );
  }
  if (/\p{Cc}/u.test(name)) {
    throw new DriverError("invalid-argument", `${field} has a control character`);
  }
}

/**
 * Non-ASCII names require UTF8 in the new and the maintenance database. Shared catalogs store a name in the encoding
 * of the database that wrote it, so other databases would read a different name.
 */
export async function requireNameInEncoding(
  session: Session,
  field: string,
  name: string,
  encoding: string,
): Promise<void> {
  if (isAscii(name)) return;
  const [row] = await session.query(
    `SELECT pg_char_to_encoding($1::name) = pg_char_to_encoding('UTF8')
      AND current_setting('server_encoding') = 'UTF8' AS "isUtf8"`,
    [encoding],
  );
  requireUtf8(field, row?.["isUtf8"]);
}

/** Like {@link requireNameInEncoding}, for an existing database. */
export async function requireNameInDatabase(
  session: Session,
  field: string,
  name: string,
  database: string,
): Promise<void> {
  if (isAscii(name)) return;
  const [row] = await session.query(
    `SELECT bool_and(pg_encoding_to_char(encoding) = 'UTF8') AS "isUtf8" FROM pg_database
      WHERE datname::text IN (current_database()::text, $1::text)`,
    [database],
  );
  requireUtf8(field, row?.["isUtf8"]);
}

function requireUtf8(field: string, isUtf8: unknown): void {
  if (isUtf8 === true) return;
  throw new DriverError(
    "invalid-argument",
    `${field} has non-ASCII characters, which require the encoding UTF8 in both this and the maintenance database`,
  );
}

function isAscii(text: string): boolean {
  return Buffer.byteLength(text) === text.length;
}
