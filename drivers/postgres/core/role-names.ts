import { postgresRoleName } from "../../../provider/contracts/postgres-role-name";
import type { AccessMode } from "./account-parameters";

/** The NOLOGIN roles of a deployment. */
export interface DeploymentRoles {
  /** Owns the database. Only with `ownsDatabase` is `admin` a member of it, and can drop or change the database. */
  readonly owner: string;
  /** Owns the schema `public` and the objects of `admin` accounts. A member of `writer`. */
  readonly admin: string;
  /** May write; a member of `reader`. */
  readonly writer: string;
  /** May connect and read. */
  readonly reader: string;
}

/** Derives the role names. They are stored in the server and must not change. @param driver - in lower case. */
export function deploymentRoles(driver: string, deployment: string): DeploymentRoles {
  const name = (part: string) => postgresRoleName(driver, deployment, part);
  return { owner: name("owner"), admin: name("admin"), writer: name("writer"), reader: name("reader") };
}

/** All of them, the owner last. */
export function allOf({ admin, writer, reader, owner }: DeploymentRoles): readonly string[] {
  return [admin, writer, reader, owner];
}

export function groupOf({ admin, writer, reader }: DeploymentRoles, mode: AccessMode): string | undefined {
  return { admin, readwrite: writer, readonly: reader, connect: undefined }[mode];
}

/** Splits a deployment's roles into those that a mode gives a login, and those above it. */
export function rolesOfMode(driver: string, deployment: string, mode: AccessMode) {
  const roles = deploymentRoles(driver, deployment);
  const ascending = [roles.reader, roles.writer, roles.admin, roles.owner];
  const end = ascending.indexOf(groupOf(roles, mode) ?? "") + 1;
  return { included: ascending.slice(0, end), above: ascending.slice(end) };
}

/** True for one of the {@link DeploymentRoles} of any deployment. */
export function isDeploymentRole(name: string): boolean {
  return /^deployment-(owner|admin|writer|reader)-.*-[0-9a-f]{20}$/.test(name);
}

/** @param key - the OID of a dropped role, whose name can be reused, or the lineage of a stable role. */
export function heirName(
  part: "heir" | "rest" | "access" | "session",
  { driver, deployment }: { readonly driver: string; readonly deployment: string },
  key: string,
): string {
  return postgresRoleName(driver, deployment, part, key);
}
