import { databaseNameProblem, roleNameProblem } from "../../../provider/contracts/postgres-parameters";
import { DriverError } from "../../common/driver-error";
import type { Session } from "./session";

/** @throws DriverError `invalid-argument` */
export function checkDatabaseName(field: string, name: string, maintenanceDatabase: string): void {
  reject(field, databaseNameProblem(name, maintenanceDatabase));
}

/** @throws DriverError `invalid-argument` */
export function checkRoleName(field: string, name: string): void {
  reject(field, roleNameProblem(name));
}

function reject(field: string, problem: string | undefined): void {
  if (problem !== undefined) throw new DriverError("invalid-argument", `${field} ${problem}`);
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
