import type { AccessMode } from "./account-parameters";
import type { Administrator } from "./administrator";
import type { DeploymentRoles } from "./role-names";
import { identifier, literal, sql } from "./sql";

/** Default privileges for the objects that a role creates later. */
export function defaultPrivileges(creator: string, roles: DeploymentRoles): readonly string[] {
  const default_ = sql`ALTER DEFAULT PRIVILEGES FOR ROLE ${identifier(creator)}`;
  return sharedPrivileges(roles).map(
    ([what, role]) => `${default_} GRANT ${what} ${sql`TO ${identifier(role)}`}`,
  );
}

function sharedPrivileges({ reader, writer }: DeploymentRoles): readonly (readonly [string, string])[] {
  return [
    ["USAGE ON SCHEMAS", reader],
    ["SELECT ON TABLES", reader],
    ["SELECT ON SEQUENCES", reader],
    ["INSERT, UPDATE, DELETE, TRUNCATE, REFERENCES ON TABLES", writer],
    ["USAGE, UPDATE ON SEQUENCES", writer],
  ];
}

/** What the heir of a `readwrite` login needs as the owner of its objects. */
export function heirPrivileges(heir: string, database: string, roles: DeploymentRoles): readonly string[] {
  return [
    ...defaultPrivileges(heir, roles),
    sql`GRANT TEMPORARY ON DATABASE ${identifier(database)} TO ${identifier(heir)}`,
  ];
}

/** Undoes {@link heirPrivileges}. */
export function withoutHeirPrivileges(
  heir: string,
  database: string,
  roles: DeploymentRoles,
): readonly string[] {
  const default_ = sql`ALTER DEFAULT PRIVILEGES FOR ROLE ${identifier(heir)}`;
  return [
    ...sharedPrivileges(roles).map(
      ([what, role]) => `${default_} REVOKE ${what} ${sql`FROM ${identifier(role)}`}`,
    ),
    sql`REVOKE TEMPORARY ON DATABASE ${identifier(database)} FROM ${identifier(heir)}`,
  ];
}

/** Restricts a new database to the deployment's roles. */
export function databasePrivileges(database: string, roles: DeploymentRoles): readonly string[] {
  const on = identifier(database);
  return [
    sql`REVOKE ALL ON DATABASE ${on} FROM PUBLIC`,
    sql`GRANT CONNECT ON DATABASE ${on} TO ${identifier(roles.reader)}`,
    sql`GRANT TEMPORARY ON DATABASE ${on} TO ${identifier(roles.writer)}`,
    sql`GRANT CREATE ON DATABASE ${on} TO ${identifier(roles.admin)}`,
  ];
}

/** Executable by PUBLIC by default. */
const LARGE_OBJECT_FUNCTIONS = "lo_creat(integer), lo_create(oid), lo_from_bytea(oid, bytea)";

/** Sets up the privileges inside a new database. */
export function schemaPrivileges(roles: DeploymentRoles, { superuser }: Administrator): readonly string[] {
  const [admin, writer, reader] = [
    identifier(roles.admin),
    identifier(roles.writer),
    identifier(roles.reader),
  ];
  return [
    sql`ALTER SCHEMA public OWNER TO ${admin}`,
    sql`REVOKE CREATE ON SCHEMA public FROM PUBLIC`,
    sql`GRANT USAGE ON SCHEMA public TO ${reader}`,
    sql`GRANT CREATE ON SCHEMA public TO ${writer}`,
    ...defaultPrivileges(roles.admin, roles),
    // Only a superuser can change the privileges of these functions.
    ...(superuser
      ? [
          `REVOKE EXECUTE ON FUNCTION ${LARGE_OBJECT_FUNCTIONS} FROM PUBLIC`,
          `GRANT EXECUTE ON FUNCTION ${LARGE_OBJECT_FUNCTIONS} ${sql`TO ${writer}`}`,
        ]
      : []),
  ];
}

/** Lets `member` manage the objects of a role. From version 16, it cannot SET ROLE to it and change its password. */
export function grantMembership(
  { hasMembershipOptions }: Administrator,
  { of, member }: { readonly of: string; readonly member: string },
): string {
  const grant = sql`GRANT ${identifier(of)} TO ${identifier(member)}`;
  return hasMembershipOptions ? `${grant} WITH INHERIT TRUE, SET FALSE` : grant;
}

/** Gives an account the privileges of its mode. Run inside the database. */
export function accountPrivileges(
  account: string,
  mode: AccessMode,
  database: string,
  roles: DeploymentRoles,
  administrator: Administrator,
): readonly string[] {
  const role = identifier(account);
  switch (mode) {
    case "connect":
      return [sql`GRANT CONNECT ON DATABASE ${identifier(database)} TO ${role}`];
    case "readonly":
      return [sql`GRANT ${identifier(roles.reader)} TO ${role}`];
    case "readwrite":
      return [
        sql`GRANT ${identifier(roles.writer)} TO ${role}`,
        // Administrators can alter its tables.
        grantMembership(administrator, { of: account, member: roles.admin }),
        ...defaultPrivileges(account, roles),
      ];
    case "admin":
      return runAs(account, roles.admin, database);
  }
}

/** The account's objects then belong to `role` and survive a revoke, and no dump names the account. */
export function runAs(account: string, role: string, database: string): readonly string[] {
  return [
    sql`GRANT ${identifier(role)} TO ${identifier(account)}`,
    sql`ALTER ROLE ${identifier(account)} IN DATABASE ${identifier(database)} SET role TO ${literal(role)}`,
  ];
}
