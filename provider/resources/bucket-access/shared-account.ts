import type { RunContext } from "../../run/context";
import { withCode } from "../../util/errors";
import { describeResource } from "../../util/type-token";
import { adopted } from "./existing-account";
import type { CheckedInputs } from "./inputs";

/**
 * Warns if another access has the same account ID, for example because the driver truncates names or has a single
 * account (DEP-087). Two accesses may adopt the same account, because neither revokes it.
 */
export function warnOfSharedAccount(ctx: RunContext, access: CheckedInputs, accountId: string): void {
  const { driver, name, rotation } = access;
  const resource = describeResource(access.logicalName, access.parent);
  const deletes = adopted(access) === undefined;
  const createdAs = deletes ? (rotation?.firstName ?? name) : undefined;
  const [other] = ctx.accounts.otherHolders(driver, accountId, { resource, createdAs, deletes });
  if (other === undefined) return;
  const message =
    `${other.resource} and ${resource} have the same account ${accountId} at driver ${driver.driverName}. ` +
    "Revoking one may invalidate both. Use a single access, or names that the driver maps to different accounts.";
  ctx.log.warn("access", name, withCode("SharedAccount", message));
}
