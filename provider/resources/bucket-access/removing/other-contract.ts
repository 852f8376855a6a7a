// Makes sure that an account ends although its Driver has changed its contract. See driver/former-contract.ts.
import type { ContractName } from "../../../contracts/contract";
import type { RunContext } from "../../../run/context";
import { withCode } from "../../../util/errors";
import { mayLackId } from "../../driver/former-contract";
import type { RevocableAccount } from "../calls";
import { KeyVerifier } from "../checking/key-verifier";
import type { CheckedInputs } from "../inputs";
import type { AccessOutputs } from "../state";

/** For an update that keeps the account: the contract of its grant, unless the Driver's present one knows its ID. */
export function keptGrantContract(
  ctx: RunContext,
  olds: AccessOutputs,
  { driver }: CheckedInputs,
): { __grantedWith?: ContractName } {
  const { __grantedWith = olds.driver.contract } = olds;
  return mayLackId(ctx, driver, __grantedWith) ? { __grantedWith } : {};
}

/**
 * Call after a revoke through another contract than that of the grant.
 *
 * @throws CosiError `KeyStillValid`, so that the account stays in the state.
 */
export async function requireEnded(
  ctx: RunContext,
  inputs: CheckedInputs,
  { accountId, granted = null }: RevocableAccount,
): Promise<void> {
  const verifier = KeyVerifier.unlessOff(ctx, inputs, granted);
  if (verifier !== undefined) return verifier.requireRevoked(accountId);
  const text =
    `Account ${accountId} was granted through a contract that the driver no longer serves, and its key could not be ` +
    "tried after the revoke. If the store still has the account, delete it there.";
  ctx.log.warn("access", inputs.logicalName, withCode("KeyUnverified", text));
}
