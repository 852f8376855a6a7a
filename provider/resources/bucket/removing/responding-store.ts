// Before a delete, checks whether the driver still reaches the store that the state records. Also has the errors and
// warnings for a delete that finds another store (DATA-011).
import type { StoreMatch } from "../../../deletion/decision";
import { acceptStoreVariable, storeScope } from "../../../driver/call/store-scope";
import { hasAccount } from "../../../lifecycle/bucket-account";
import type { RunContext } from "../../../run/context";
import { CosiError, withCode, step } from "../../../util/errors";
import { acceptingMoveFrom, matchStore } from "../../store/store-match";
import { askStore } from "../../store/store-presence";
import type { BucketOutputs } from "../state";
import { dataNoun, describeBothStores } from "../checking/store-name";

/** A postponed delete knows only this much of its bucket. */
type NamedBucket = Pick<BucketOutputs, "driver" | "name" | "bucketId" | "plainEndpoint">;

/**
 * Asks the driver which store it reaches now, and compares that store with the one in the state. Comparing the Driver's
 * inputs is not enough, because the address can come from an environment variable. Call it in the guard's scope of a
 * delete.
 *
 * @returns `undefined` if the driver reports no store, or if the user has confirmed that the store is gone.
 * @throws CosiError if the store does not respond, or `WrongStore`.
 */
export async function matchRespondingStore(
  ctx: RunContext,
  bucket: NamedBucket,
): Promise<StoreMatch | undefined> {
  const scope = storeScope.getStore();
  if (scope?.expected === undefined || scope.isGone === true) return undefined;
  if (scope.reported === undefined) await askStore(ctx, bucket, scope);
  // At another address, also ask whether the data exists there. An ownership record can outlive its data, as the role
  // of a dropped database does. The match is then `leftoverRecord`, which lets a replacement proceed. Otherwise the
  // user would be told to finish the move first, which no update can do without the data.
  // The scope of an access may already say whether its account exists, which says nothing about the data.
  const match = matchStore({ ...scope, presence: "unknown" });
  if (match === "otherAddress" || match === "copy") await askStore(ctx, bucket, scope, "bucket");
  return matchStore(scope);
}

/** The error for a replacement that would delete first, in a store at another address than the state records. */
export function storeMovingError({ name, driver, __store: recorded = "" }: BucketOutputs): CosiError {
  const acceptsStore = acceptingMoveFrom(recorded);
  return new CosiError("DataProtected", [
    `The ${dataNoun(driver)} ${name} was not deleted for its replacement, because driver ${driver.driverName} reaches its ` +
      "store at another address than the state records. If that store has a copy, a revert would also delete the original.",
    step(
      "Move the store in its own update: undo what causes the replacement, and run " +
        `\`${acceptStoreVariable}=${acceptsStore} pulumi up\`.`,
      { do: "moveStoreFirst", acceptsStore },
    ),
    "Then make the other change only if you want to delete the data.",
  ]);
}

/**
 * Warns that a delete has reached a copy in another store, and has retained both the copy and the original. It names
 * both stores, because the resource leaves the state and no later run can report them.
 */
export function warnOfBothCopies(ctx: RunContext, bucket: NamedBucket): void {
  const { former, responding } = describeBothStores(bucket, ctx.drivers.current(bucket.driver));
  const text =
    `It was not deleted, because driver ${bucket.driver.driverName} reaches another store than the state records. ` +
    `The copy at ${responding} and the original at ${former} keep their data and settings. ` +
    (hasAccount(bucket) ? "The key of the original still works. " : "") +
    "Delete them in the stores when you no longer need them.";
  ctx.log.warn(dataNoun(bucket.driver), bucket.bucketId ?? bucket.name, withCode("WrongStore", text));
}

/** Reports that nothing was deleted in an accepted store that lacks the ownership record. */
export function reportNoRecord(ctx: RunContext, { driver, name, bucketId }: NamedBucket): void {
  ctx.log.info(
    `Did not delete ${dataNoun(driver)} ${bucketId ?? name}: the accepted store has no record of it.`,
  );
}

/**
 * Warns after a delete at another address than the state records. A cloned store reports the same ID as its original,
 * so the delete may have removed only the clone's bucket.
 */
export function warnOfPossibleOriginal(
  ctx: RunContext,
  bucket: NamedBucket,
  store: StoreMatch | undefined,
): void {
  if (store !== "otherAddress" && store !== "leftoverRecord") return;
  const { former } = describeBothStores(bucket, ctx.drivers.current(bucket.driver));
  const text =
    "the delete went to another address than the state records. If that was a copy, the store at " +
    `${former} still has the original, with its data and its settings.`;
  ctx.log.warn(dataNoun(bucket.driver), bucket.bucketId ?? bucket.name, text);
}
