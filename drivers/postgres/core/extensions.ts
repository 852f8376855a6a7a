import { DriverError } from "../../common/driver-error";
import { quote } from "../../common/text";
import { kindOf, reasonOf } from "./server-error";
import { type Session, textIn } from "./session";
import { identifier, sql } from "./sql";

export interface Extension {
  readonly name: string;
  /** The extension specifies its own schema. */
  readonly hasSchema: boolean;
  readonly isTrusted: boolean;
}

/**
 * The extensions to install, each after those that it requires.
 *
 * @param allowed - the untrusted extensions that may be installed. They could reach outside their database.
 * @throws DriverError `out-of-range` for an extension that is missing or not allowed.
 */
export async function requireExtensions(
  session: Session,
  names: readonly string[],
  allowed: readonly string[],
  installed: readonly string[] = [],
): Promise<readonly Extension[]> {
  if (names.length === 0) return [];
  const rows = await session.query(
    `SELECT v.name::text, v.trusted, v.schema IS NOT NULL AS "hasSchema", array_to_string(v.requires, ',') AS requires
      FROM pg_available_extension_versions v
      JOIN pg_available_extensions e ON e.name = v.name AND e.default_version = v.version`,
  );
  const seen = new Set(installed);
  const withRequired = (name: string): Extension[] => {
    if (seen.has(name)) return [];
    seen.add(name);
    const row = rows.find((candidate) => textIn(candidate, "name") === name);
    if (row === undefined) throw unavailable(name, "the server does not have the extension");
    const isTrusted = row["trusted"] === true;
    if (!isTrusted && !allowed.includes(name)) {
      throw unavailable(
        name,
        "the extension is not trusted, so it needs the rights of a superuser; to let the administrator install it, " +
          "add it to POSTGRES_DRIVER_ALLOWED_EXTENSIONS",
      );
    }
    const required = textIn(row, "requires").split(",").filter(Boolean);
    return [...required.flatMap(withRequired), { name, isTrusted, hasSchema: row["hasSchema"] === true }];
  };
  return names.flatMap(withRequired);
}

export async function installedExtensions(session: Session): Promise<string[]> {
  const rows = await session.query("SELECT extname::text AS name FROM pg_extension ORDER BY 1");
  return rows.map((row) => textIn(row, "name"));
}

/**
 * Installs trusted extensions as the deployment's admin role, and others as the administrator. Needs a transaction.
 *
 * @param isNew - a failure rolls the database's creation back.
 */
export async function installExtensions(
  session: Session,
  extensions: readonly Extension[],
  admin: string,
  { isNew = false } = {},
): Promise<void> {
  for (const extension of extensions) {
    const asAdmin = [
      sql`SET LOCAL ROLE ${identifier(admin)}`,
      createStatement(extension),
      "SET LOCAL ROLE NONE",
    ];
    try {
      await session.query(extension.isTrusted ? asAdmin.join("; ") : createStatement(extension));
    } catch (error) {
      if (kindOf(error) !== "permission-denied") throw error;
      // The rollback also removes the extensions that these require.
      const statements = extensions
        .filter((other) => other === extension || !other.isTrusted)
        .map((other) => `${createStatement(other)} CASCADE`);
      const install = `have a superuser run \`${statements.join("; ")}\``;
      const advice = isNew
        ? `the database was not created. First create it without extensions, then ${install} in it, and then declare them again`
        : `${install} in the database`;
      throw unavailable(extension.name, `${reasonOf(error)}; ${advice}`);
    }
  }
}

function createStatement({ name, hasSchema }: Extension): string {
  return sql`CREATE EXTENSION IF NOT EXISTS ${identifier(name)}` + (hasSchema ? "" : " SCHEMA public");
}

function unavailable(name: string, reason: string): DriverError {
  return new DriverError("out-of-range", `extensions: ${quote(name)}: ${reason}`);
}
