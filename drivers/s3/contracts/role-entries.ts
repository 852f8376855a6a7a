import type { RoleGrant } from "../core/accounts";
import type { Driver } from "../core/driver";

/** The entries that a role's credentials have in place of a key. */
export function roleEntries({ stsEndpoint }: Driver, { role, audience }: RoleGrant): Record<string, string> {
  return { roleArn: role.arn, roleId: role.id, stsEndpoint, audience };
}
