import { ACCOUNT_RULES } from "../../../provider/contracts/postgres-parameters";
import { loginModes } from "../../../provider/contracts/postgres-server";
import { type Parameters, checkParameters } from "../../common/parameters";

export type AccessMode = (typeof loginModes)[number];

/** @throws DriverError naming field, key and reason: `out-of-range` for a number beyond its limits, else `invalid-argument`. */
export function checkAccountParameters(field: string, parameters: Parameters): void {
  checkParameters(field, parameters, ACCOUNT_RULES);
}

export interface AccountSettings {
  readonly mode: AccessMode;
  /** A revoke fails while the account owns objects. */
  readonly keepsOwned: boolean;
  readonly hasStableRole: boolean;
  readonly connectionLimit: number | undefined;
}

export function accountSettings(parameters: Parameters): AccountSettings {
  const mode = parameters.get("mode");
  const limit = parameters.get("connectionLimit");
  return {
    mode: loginModes.find((known) => known === mode) ?? "readwrite",
    keepsOwned: parameters.get("onRevoke") === "refuse",
    hasStableRole: parameters.get("stableRole") === "true",
    connectionLimit: limit === undefined ? undefined : Number(limit),
  };
}
