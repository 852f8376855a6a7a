import {
  ACCOUNT_RULES,
  existingRoleConflicts,
  existingRoleParameter,
} from "../../../provider/contracts/postgres-parameters";
import { loginModes } from "../../../provider/contracts/postgres-server";
import { DriverError } from "../../common/driver-error";
import { type Parameters, checkParameters } from "../../common/parameters";

export type AccessMode = (typeof loginModes)[number];

/** @throws DriverError naming field, key and reason: `out-of-range` for a number beyond its limits, else `invalid-argument`. */
export function checkAccountParameters(field: string, parameters: Parameters): void {
  checkParameters(field, parameters, ACCOUNT_RULES);
  if (!parameters.has(existingRoleParameter)) return;
  const conflicts = existingRoleConflicts(Object.fromEntries(parameters));
  if (conflicts.length === 0) return;
  throw new DriverError(
    "invalid-argument",
    `${field}: a login with ${existingRoleParameter} has the rights of that role, so it cannot have ${conflicts.join(", ")}`,
  );
}

export interface AccountSettings {
  /** `connect` with an `existingRole`, because the driver then grants no privileges of its own. */
  readonly mode: AccessMode;
  readonly existingRole: string | undefined;
  /** A revoke fails while the account owns objects. */
  readonly keepsOwned: boolean;
  readonly hasStableRole: boolean;
  readonly connectionLimit: number | undefined;
}

export function accountSettings(parameters: Parameters): AccountSettings {
  const existingRole = parameters.get(existingRoleParameter);
  const mode = existingRole === undefined ? parameters.get("mode") : "connect";
  const limit = parameters.get("connectionLimit");
  return {
    mode: loginModes.find((known) => known === mode) ?? "readwrite",
    existingRole,
    keepsOwned: parameters.get("onRevoke") === "refuse",
    hasStableRole: parameters.get("stableRole") === "true",
    connectionLimit: limit === undefined ? undefined : Number(limit),
  };
}
