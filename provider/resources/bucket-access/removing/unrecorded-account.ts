// Revokes an account whose ownership record was removed in the store.
import type { CallTarget } from "../../../contracts/contract";
import { extensionClient } from "../../../contracts/extension/client";
import { hasTrait } from "../../../contracts/traits";
import { storeScope } from "../../../driver/call/store-scope";
import type { RevokePermit } from "../../../keys/revoke";
import type { RunContext } from "../../../run/context";
import { CosiError } from "../../../util/errors";
import { connect } from "../../driver/driver-reference";
import type { RevocableAccount } from "../calls";
import { retainedAccount } from "../adopting/existing-account";
import type { CheckedInputs } from "../inputs";
import { keyIn } from "../credentials/login";

/**
 * Call when the driver has rejected a revoke. If the reason is that the account has lost its ownership record, this
 * revokes the account with another proof of ownership: the state has the key that its grant returned, and the driver
 * confirms that this key still authenticates as that account in the recorded store.
 *
 * @throws The rejection, if it has another cause or the state has no such key.
 */
export async function revokeUnrecorded(
  _permit: RevokePermit,
  ctx: RunContext,
  inputs: CheckedInputs,
  { accountId, granted = null }: RevocableAccount,
  target: CallTarget,
  rejection: unknown,
): Promise<void> {
  const isUnrecorded = rejection instanceof CosiError && rejection.errorCode === "RecordMissing";
  const { expected, formerStore } = storeScope.getStore() ?? {};
  const key = keyIn(granted);
  const isIssued = key.secret !== "" && retainedAccount({ ...inputs, accountId }) === undefined;
  if (!isUnrecorded || !isIssued || expected === undefined) throw rejection;
  const { driver, bucketId } = inputs;
  // An import copies a database's logins with their passwords, so a removal must end them in the accepted store too.
  const isCopiedLogin = hasTrait(driver, "hasLogins") && expected.intent === "remove";
  if (formerStore !== undefined && !isCopiedLogin) throw rejection;
  // Disabling a login needs no parameters. Sending them would mask words such as "admin" in the driver's advice.
  const parameters = formerStore === undefined ? (inputs.parameters ?? {}) : {};
  if (hasTrait(driver, "hidesAccountIds")) throw rejection;
  await extensionClient(connect(ctx, driver), target)
    .revokeUnrecordedAccount({ bucketId, accountId, parameters, ...key })
    .catch((error: unknown) => {
      // If the key proves nothing either, report the original rejection, whose message says how to remove the account
      // by hand.
      const isUnproven = error instanceof CosiError && error.errorCode === "RecordMissing";
      throw isUnproven ? rejection : error;
    });
}
