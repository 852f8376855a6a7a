// The existing role that a database login acts as.
import { existingRoleParameter } from "../../../contracts/postgres-parameters";
import { hasTrait } from "../../../contracts/traits";
import { storeScope } from "../../../driver/call/store-scope";
import type { FindOpenRole } from "../../../keys/open-role";
import type { RunContext } from "../../../run/context";
import { inspectExistingRole } from "../../deployment/existing-database";
import type { AccessOutputs } from "../state";

/** The other revokes of the run do not wait longer than this for the answer. */
const limitSeconds = 30;

/** `undefined` for an account that does not act as an existing role. */
export function openRoleFinder(ctx: RunContext, access: AccessOutputs): FindOpenRole | undefined {
  const { driver, bucketId: database, parameters } = access;
  const role = hasTrait(driver, "hasLogins") ? parameters?.[existingRoleParameter] : undefined;
  if (role === undefined) return undefined;
  return async () => {
    if (storeScope.getStore()?.isGone === true) return undefined;
    const found = await inspectExistingRole(ctx, { driver, database, role }, { limitSeconds });
    const [open] = found.openRoles;
    return open === undefined ? undefined : { role: open, sql: found.disableSql };
  };
}
