import { createHash } from "node:crypto";

/** The NOLOGIN roles of a deployment. */
export interface DeploymentRoles {
  /** Owns the database. No account is a member of it, so none can drop or change the database as a whole. */
  readonly owner: string;
  /** Owns the schema `public` and the objects of `admin` accounts. A member of `writer`. */
  readonly admin: string;
  /** May write; a member of `reader`. */
  readonly writer: string;
  /** May connect and read. */
  readonly reader: string;
}

const READABLE = 20;
const HASH = 20;

/** Derives the role names. They are stored in the server and must not change. @param driver - in lower case. */
export function deploymentRoles(driver: string, deployment: string): DeploymentRoles {
  const name = (part: string) => nameOf(part, deployment, [driver, "deployment", deployment]);
  return { owner: name("owner"), admin: name("admin"), writer: name("writer"), reader: name("reader") };
}

/** All of them, the owner last. */
export function allOf({ admin, writer, reader, owner }: DeploymentRoles): readonly string[] {
  return [admin, writer, reader, owner];
}

/** Derives an heir's name from the role's OID, because a role name can be reused. */
export function heirName(
  part: "heir" | "rest",
  { driver, deployment }: { readonly driver: string; readonly deployment: string },
  roleOid: string,
): string {
  return nameOf(part, deployment, [driver, part, deployment, roleOid]);
}

function nameOf(part: string, deployment: string, unique: readonly string[]): string {
  const hash = createHash("sha256").update(unique.join("\n")).digest("hex").slice(0, HASH);
  const readable = deployment.replaceAll(/[^A-Za-z0-9_-]+/g, "-").slice(0, READABLE);
  return `deployment-${part}-${readable}-${hash}`;
}
