// Revokes an account whose ownership record was removed in the store.
import type { CallTarget } from "../../contracts/contract";
import { extensionClient } from "../../contracts/extension/client";
import { storeScope } from "../../driver/call/store-scope";
import type { RevokePermit } from "../../keys/revoke";
import type { RunContext } from "../../run/context";
import { CosiError } from "../../util/errors";
import { connect } from "../driver/driver-reference";
import type { RevocableAccount } from "./calls";
import { retainedAccount } from "./existing-account";
import type { CheckedInputs } from "./inputs";
import { keyIn } from "./login";

/**
 * Answers the rejection of a revoke. The account is ours only if a grant of this state returned its key, and the driver
 * confirms that the key still authenticates as that account in the recorded store.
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
  if (!isUnrecorded || !isIssued || expected === undefined || formerStore !== undefined) throw rejection;
  const { driver, bucketId, parameters = {} } = inputs;
  // The account IDs of this contract are not those of the store.
  if (driver.contract === "cosi-2020-07") throw rejection;
  await extensionClient(connect(ctx, driver), target)
    .revokeUnrecordedAccount({ bucketId, accountId, parameters, ...key })
    .catch((error: unknown) => {
      // The first rejection has the advice for a revoke.
      const isUnproven = error instanceof CosiError && error.errorCode === "RecordMissing";
      throw isUnproven ? rejection : error;
    });
}
