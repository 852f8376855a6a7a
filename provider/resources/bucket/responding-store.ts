// Asks which store a delete would reach, and explains a delete that the answer has prevented (DATA-011).
import type { StoreMatch } from "../../deletion/decision";
import { acceptStoreVariable, storeScope } from "../../driver/call/store-scope";
import { hasAccount } from "../../lifecycle/bucket-account";
import type { RunContext } from "../../run/context";
import { CosiError, withCode } from "../../util/errors";
import { acceptingMoveFrom, matchStore } from "../store/store-match";
import { askStore } from "../store/store-presence";
import type { BucketOutputs } from "./state";
import { dataNoun, describeBothStores } from "./store-name";

/**
 * Asks the driver which store it reaches now. The program's text cannot show that, because the address can come from the
 * shell. Call it in the scope of the bucket's delete.
 *
 * @returns `undefined` if the driver reports no store, or if the user has confirmed that the store is gone.
 * @throws CosiError if the store does not respond, or `WrongStore`.
 */
export async function matchRespondingStore(
  ctx: RunContext,
  bucket: BucketOutputs,
): Promise<StoreMatch | undefined> {
  const scope = storeScope.getStore();
  if (scope?.expected === undefined || scope.isGone === true) return undefined;
  if (scope.reported === undefined) await askStore(ctx, bucket, scope);
  // A record can outlive its data, as the role of a dropped database does. No update can move such a resource, so its
  // replacement must not wait for a move.
  const match = matchStore(scope);
  if (match === "otherAddress" || match === "copy") await askStore(ctx, bucket, scope, "bucket");
  return matchStore(scope);
}

/** The error for a replacement that would delete first, in a store at another address than the state records. */
export function storeMovingError({ name, driver, __store: recorded = "" }: BucketOutputs): CosiError {
  return new CosiError(
    "DataProtected",
    `The ${dataNoun(driver)} ${name} was not deleted for its replacement, because driver ${driver.driverName} reaches its ` +
      "store at another address than the state records. If that store has a copy, a revert would also delete the original. " +
      "Move the store in its own update: undo what causes the replacement, and run " +
      `\`${acceptStoreVariable}=${acceptingMoveFrom(recorded)} pulumi up\`. ` +
      "Then make the other change only if you want to delete the data.",
  );
}

/** Names both buckets after a removal that found a copy in another store, because no later run knows of either. */
export function warnOfBothCopies(ctx: RunContext, bucket: BucketOutputs): void {
  const { former, responding } = describeBothStores(bucket, ctx.drivers.current(bucket.driver));
  const text =
    `It was not deleted, because driver ${bucket.driver.driverName} reaches another store than the state records. ` +
    `The copy at ${responding} and the original at ${former} keep their data and settings. ` +
    (hasAccount(bucket) ? "The key of the original still works. " : "") +
    "Delete them in the stores when you no longer need them.";
  ctx.log.warn(dataNoun(bucket.driver), bucket.bucketId ?? bucket.name, withCode("WrongStore", text));
}

/** Call after a delete at another address. A clone has the ID of its original, so the original may still exist. */
export function warnOfPossibleOriginal(ctx: RunContext, bucket: BucketOutputs): void {
  const { former } = describeBothStores(bucket, ctx.drivers.current(bucket.driver));
  const text =
    "the delete went to another address than the state records. If that was a copy, the store at " +
    `${former} still has the original, with its data and its settings.`;
  ctx.log.warn(dataNoun(bucket.driver), bucket.bucketId ?? bucket.name, text);
}
